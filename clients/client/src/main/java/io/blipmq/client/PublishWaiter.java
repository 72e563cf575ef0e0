package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.PublishResult;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Receives the result of a publish. Only the first result counts. */
sealed interface PublishWaiter {
  void accepted(Confirmation confirmation);

  /** The message was certainly not stored. */
  void refused(ErrorCode code, String reason);

  /** The publish failed; the exception says whether the message may have been stored. */
  void failed(BlipException reason);

  /** Reports a refusal as an exception. */
  final class Confirmed extends CompletableFuture<Confirmation> implements PublishWaiter {
    private final Consumer<BlipException> failures;

    Confirmed() {
      this(ignored -> {});
    }

    /** Creates a future that first passes its failure to a callback. */
    Confirmed(Consumer<BlipException> failures) {
      this.failures = failures;
    }

    @Override
    public void accepted(Confirmation confirmation) {
      complete(confirmation);
    }

    @Override
    public void refused(ErrorCode code, String reason) {
      failed(BlipException.of(code, reason));
    }

    @Override
    public void failed(BlipException reason) {
      if (!isDone()) {
        failures.accept(reason);
      }
      completeExceptionally(reason);
    }
  }

  /** Reports a refusal as a value, and fails only if the outcome is unknown. */
  final class Tried extends CompletableFuture<PublishResult> implements PublishWaiter {
    @Override
    public void accepted(Confirmation confirmation) {
      complete(new PublishResult.Accepted(confirmation));
    }

    @Override
    public void refused(ErrorCode code, String reason) {
      complete(new PublishResult.Refused(code, reason));
    }

    @Override
    public void failed(BlipException reason) {
      if (reason instanceof BlipException.TimedOut
          || reason instanceof BlipException.Disconnected) {
        completeExceptionally(reason);
      } else {
        refused(reason.code(), String.valueOf(reason.getMessage()));
      }
    }
  }
}
