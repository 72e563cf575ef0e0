package io.blipmq.threads;

import org.jspecify.annotations.Nullable;

/** The exception that a program throws on purpose. */
final class IntendedFailure extends RuntimeException {
  IntendedFailure() {
    super("intended", null, false, false);
  }

  /** Returns the exception of a handler whose blocking call was interrupted on purpose. */
  static InterruptedException interruption() {
    var interruption = new InterruptedException();
    interruption.initCause(new IntendedFailure());
    return interruption;
  }

  static boolean caused(@Nullable Throwable thrown) {
    return thrown != null && (thrown instanceof IntendedFailure || caused(thrown.getCause()));
  }
}
