package io.blipmq.gateway.jsonlines;

/** A line is not a valid command. */
final class BadLineException extends Exception {
  private static final long serialVersionUID = 1;

  /** The error, with the protocol's text for it. */
  enum Reason {
    NOT_UTF8("Could not decode input as UTF-8"),
    NOT_JSON("Could not parse json"),
    MALFORMED("Malformed json message");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    String text() {
      return text;
    }
  }

  private final Reason reason;

  /** Creates an exception without a stack trace, so that hostile input stays cheap. */
  BadLineException(Reason reason) {
    super(reason.text(), null, false, false);
    this.reason = reason;
  }

  Reason reason() {
    return reason;
  }
}
