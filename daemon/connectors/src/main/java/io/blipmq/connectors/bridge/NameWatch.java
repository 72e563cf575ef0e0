package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.connectors.group.Waits;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Announces a bridge to its remote BlipMQ, and reports another bridge with the same name. It asks
 * often after each connect, and later once a minute. Any thread.
 */
final class NameWatch {
  private static final long FIRST_PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 60_000;

  private final String name;
  private final String instance = UUID.randomUUID().toString();
  private final Warnings warnings;
  private volatile CompletableFuture<Void> woken = new CompletableFuture<>();
  private volatile boolean announced;
  private volatile boolean shared;

  NameWatch(String name, Warnings warnings) {
    this.name = name;
    this.warnings = warnings;
  }

  /**
   * Works in the background until the connection has ended.
   *
   * @param found runs when the name turns out to be shared
   */
  void start(BridgeClient<?, ?> remote, CompletableFuture<?> ended, Runnable found) {
    var ignored = ended.thenRun(this::wake);
    Supervisor.startDuty(
        "blipmq-bridge-name",
        () -> {
          for (long pause = FIRST_PAUSE_MILLIS; !ended.isDone(); ) {
            CompletableFuture<Void> signal = new CompletableFuture<>();
            woken = signal;
            announce(remote, found);
            if (!ended.isDone()) {
              Waits.atMost(Duration.ofMillis(pause), signal);
            }
            pause = signal.isDone() ? FIRST_PAUSE_MILLIS : Math.min(2 * pause, MAX_PAUSE_MILLIS);
          }
        });
  }

  /** Asks again at once. */
  void wake() {
    woken.complete(null);
  }

  private void announce(BridgeClient<?, ?> remote, Runnable found) {
    try {
      boolean answer = remote.announce(name, instance, announced);
      boolean before = shared;
      announced = true;
      shared = answer;
      warnings.set(
          "name-shared",
          shared
              ? "Another bridge to that broker is also named "
                  + name
                  + ", so they split the messages of their common patterns, and skip each other's."
                  + " Give each bridge its own name, or set mirror = true."
              : "");
      if (shared && !before) {
        found.run();
      }
    } catch (BlipException e) {
      // The broker is unreachable, which the bridge reports.
    }
  }
}
