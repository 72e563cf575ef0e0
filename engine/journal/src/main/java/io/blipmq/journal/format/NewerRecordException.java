package io.blipmq.journal.format;

/** A record, or its container, was written by a newer version of BlipMQ. */
public final class NewerRecordException extends Exception {
  private static final long serialVersionUID = 1;

  /** Creates the exception with a description of the unknown feature. */
  public NewerRecordException(String what) {
    super(what);
  }

  NewerRecordException(int type, int version) {
    super("type " + type + " in version " + version);
  }
}
