package io.blipmq.gateway.redis.command;

import io.blipmq.gateway.redis.resp.RedisError;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Thrown by a command that has changed nothing yet and must wait for other work. The command runs
 * again from its start when that work is done, and later commands wait behind it.
 */
public final class Postponed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient CompletableFuture<Optional<RedisError>> until;

  /** Waits for work that completes with its error, if any; an error becomes the reply. */
  public Postponed(CompletableFuture<Optional<RedisError>> until) {
    super(null, null, false, false);
    this.until = until;
  }

  public CompletableFuture<Optional<RedisError>> until() {
    return until;
  }
}
