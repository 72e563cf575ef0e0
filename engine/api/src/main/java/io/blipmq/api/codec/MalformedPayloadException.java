package io.blipmq.api.codec;

/** Thrown when a payload is corrupt or in a format that the consumer cannot decode. */
public final class MalformedPayloadException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public MalformedPayloadException(String message) {
    super(message);
  }

  public MalformedPayloadException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns the exception for a content coding to throw when its output would exceed the limit. */
  public static MalformedPayloadException tooLarge(int maxBytes) {
    return new MalformedPayloadException(
        "decodes to more than "
            + maxBytes
            + " bytes; if it is meant to, raise Format.withMaxDecodedBytes");
  }
}
