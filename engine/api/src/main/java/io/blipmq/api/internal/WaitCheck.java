package io.blipmq.api.internal;

/**
 * Implemented by a topic that knows which threads its publishes depend on.
 *
 * @param <M> the API's message, which this package must not import
 */
public interface WaitCheck<M> {
  /** Throws {@link IllegalStateException} if the message cannot arrive while this thread waits. */
  void checkMayWaitFor(M message);
}
