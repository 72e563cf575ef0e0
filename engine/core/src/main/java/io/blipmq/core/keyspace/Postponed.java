package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Thrown by a command that has changed nothing yet and must wait for other work. The command runs
 * again from its start when that work is done, and later commands wait behind it.
 */
public final class Postponed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient CompletableFuture<Optional<BlipException>> until;

  /** Waits for work that completes with its error, if any; that error ends the command. */
  Postponed(CompletableFuture<Optional<BlipException>> until) {
    super(null, null, false, false);
    this.until = until;
  }

  public CompletableFuture<Optional<BlipException>> until() {
    return until;
  }
}
