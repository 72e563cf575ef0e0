package io.blipmq.spring;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.internal.Supervisor;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Reports up if the broker responds within two seconds and has refused no listener. */
final class BlipHealth extends AbstractHealthIndicator {
  private static final long SECONDS = 2;

  private final BlipMQ broker;
  private final BrokerConnection connection;
  private final BlipListeners listeners;

  BlipHealth(BlipMQ broker, BrokerConnection connection, BlipListeners listeners) {
    super("the broker does not answer");
    this.broker = broker;
    this.connection = connection;
    this.listeners = listeners;
  }

  // The superclass reports an exception as down.
  @Override
  protected void doHealthCheck(Health.Builder builder) throws Exception {
    Optional<String> problem = listeners.failures().stream().findFirst().or(connection::outage);
    if (problem.isPresent()) {
      builder.down().withDetail("error", problem.get());
      return;
    }
    CompletableFuture<BrokerStats> answer = new CompletableFuture<>();
    Supervisor.startPlatformTask(
        "blipmq-health",
        () -> {
          try {
            answer.complete(broker.stats());
          } catch (RuntimeException e) {
            answer.completeExceptionally(e);
          }
        });
    try {
      builder.withDetail("topics", answer.get(SECONDS, TimeUnit.SECONDS).topics());
    } catch (ExecutionException e) {
      // A key that may not see the statistics has still reached the broker.
      if (!(e.getCause() instanceof BlipException.NotPermitted)) {
        throw e;
      }
    }
    builder.up();
  }
}
