package io.blipmq.journal.format;

/** A record, or what it came in, is one that only a newer BlipMQ knows. */
public final class NewerRecordException extends Exception {
  private static final long serialVersionUID = 1;

  /** Of something that is no single record. */
  public NewerRecordException(String what) {
    super(what);
  }

  NewerRecordException(int type, int version) {
    super("type " + type + " in version " + version);
  }
}
