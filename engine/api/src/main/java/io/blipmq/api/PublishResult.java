package io.blipmq.api;

/**
 * The outcome of {@link Topic#tryPublish}, which returns a refusal where {@link Topic#publish}
 * would throw.
 */
public sealed interface PublishResult {
  /** The message was accepted. */
  record Accepted(Confirmation confirmation) implements PublishResult {}

  /**
   * The message was refused. It is not in the topic and will not appear there later.
   *
   * @param code the error code; {@link ErrorCode#QUEUE_FULL} if there was no space
   * @param reason a description of the problem and what to do about it
   */
  record Refused(ErrorCode code, String reason) implements PublishResult {
    /** Returns whether the message was refused for lack of space, so that a retry may succeed. */
    public boolean isFull() {
      return code == ErrorCode.QUEUE_FULL || code == ErrorCode.STORAGE_FULL;
    }
  }

  /** Returns whether the message was accepted. */
  default boolean accepted() {
    return this instanceof Accepted;
  }
}
