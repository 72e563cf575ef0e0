package io.blipmq.journal.format;

/** What was stored or sent as it is makes no sense. */
public final class MalformedRecordException extends Exception {
  private static final long serialVersionUID = 1;

  public MalformedRecordException(String message) {
    super(message);
  }
}
