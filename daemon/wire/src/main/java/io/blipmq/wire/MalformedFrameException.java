package io.blipmq.wire;

/**
 * The only exception that decoders throw for bad input. It has no stack trace, so that hostile
 * input stays cheap.
 */
public final class MalformedFrameException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean fatal;

  private MalformedFrameException(String message, boolean fatal) {
    super(message, null, false, false);
    this.fatal = fatal;
  }

  /** Creates a fatal exception, for lost frame boundaries or an unknown type. */
  public static MalformedFrameException fatal(String message) {
    return new MalformedFrameException(message, true);
  }

  /** Creates an exception for a bad payload. The server answers NACK 400 and stays connected. */
  public static MalformedFrameException payload(String message) {
    return new MalformedFrameException(message, false);
  }

  /** Returns whether the connection must close. Otherwise, answer NACK 400 with {@link #text()}. */
  public boolean isFatal() {
    return fatal;
  }

  /** Returns a description of the problem for the peer. */
  public String text() {
    return String.valueOf(getMessage());
  }
}
