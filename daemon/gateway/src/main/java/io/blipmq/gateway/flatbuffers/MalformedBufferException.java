package io.blipmq.gateway.flatbuffers;

/** Thrown for bytes that are not a valid buffer of this protocol. */
final class MalformedBufferException extends Exception {
  private static final long serialVersionUID = 1;

  /** Creates an exception without a stack trace, so that hostile input stays cheap. */
  MalformedBufferException(String reason) {
    super(reason, null, false, false);
  }
}
