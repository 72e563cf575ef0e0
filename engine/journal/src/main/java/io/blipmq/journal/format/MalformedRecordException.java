package io.blipmq.journal.format;

/** A record's bytes do not follow the format. */
public final class MalformedRecordException extends Exception {
  private static final long serialVersionUID = 1;

  public MalformedRecordException(String message) {
    super(message);
  }
}
