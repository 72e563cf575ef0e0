package io.blipmq.gateway.flatbuffers;

/** Bytes are not a buffer of this protocol. */
final class MalformedBufferException extends Exception {
  private static final long serialVersionUID = 1;

  /** It has no stack trace, so that hostile input stays cheap. */
  MalformedBufferException(String reason) {
    super(reason, null, false, false);
  }
}
