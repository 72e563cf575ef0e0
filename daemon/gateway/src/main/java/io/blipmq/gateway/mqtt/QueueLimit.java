package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayStats;
import java.time.Duration;

/**
 * Limits the backlog of each session, and of each group created over MQTT, by dropping its oldest
 * messages; see docs/decisions/mqtt.md. Runs every ten seconds on a background thread.
 */
final class QueueLimit extends Timeout {
  private static final Logger LOG = Logger.of(QueueLimit.class);
  private static final Duration PERIOD = Duration.ofSeconds(10);

  private final Broker broker;
  private final GatewayStats stats;
  private final Sessions sessions;
  private final SharedGroups groups;
  private final long most;

  /** A named subscription. That of a session has an empty pattern. */
  private record Queue(String pattern, String name) {}

  QueueLimit(Broker broker, GatewayStats stats, Sessions sessions, SharedGroups groups, long most) {
    this.broker = broker;
    this.stats = stats;
    this.sessions = sessions;
    this.groups = groups;
    this.most = most;
  }

  /** Starts the periodic check, if there is a limit. */
  void start() {
    if (most > 0) {
      broker.schedule(this, PERIOD);
    }
  }

  @Override
  protected void fire() {
    BackgroundWork.start(() -> {
      try {
        check();
      } catch (BlipException e) {
        LOG.debug("event=queue_limit_failed reason=\"{}\"", e.getMessage());
      } finally {
        broker.schedule(this, PERIOD);
      }
    });
  }

  private void check() {
    broker.laggingBeyond(most).forEach(one -> drop(new Queue(one.getKey(), one.getValue())));
  }

  private void drop(Queue queue) {
    if (queue.pattern().isEmpty()) {
      sessions.whileKept(queue.name(), () -> trim(queue));
    } else {
      groups.whileMade(queue.pattern(), queue.name(), () -> trim(queue));
    }
  }

  private void trim(Queue queue) {
    long dropped = broker.protocolState().trimQueue(queue.pattern(), queue.name(), most);
    stats.countQueueDropped(dropped);
    stats
        .incidents()
        .dropped(
            Cause.QUEUE_FULL,
            queue.pattern().isEmpty()
                ? queue.name()
                : GrantedSubscription.filter(queue.name(), queue.pattern()),
            "the %d oldest waiting messages; mqtt.max_queued_messages is %d"
                .formatted(dropped, most));
  }
}
