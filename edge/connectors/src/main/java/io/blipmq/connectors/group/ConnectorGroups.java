package io.blipmq.connectors.group;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.api.spi.Logger;
import java.time.Duration;

/**
 * Subscribes so that only the other system's answer can fail a message. A connector holds messages
 * while it waits for that system, and has time limits of its own. So the ack deadline is extended
 * for as long as it holds them, and a cut link or a power failure is not blamed on them. Stateless.
 */
public final class ConnectorGroups {
  private static final Logger LOG = Logger.of(ConnectorGroups.class);
  private static final Duration FOREVER = Duration.ofDays(36_500);

  private ConnectorGroups() {}

  /**
   * Returns a consumer of the group that the options name.
   *
   * @throws BlipException as {@link BlipMQ#subscribe} does
   */
  public static Consumer join(BlipMQ broker, String pattern, SubscribeOptions options) {
    Consumer consumer = broker.subscribe(pattern, options);
    if (consumer instanceof WorkTracker<?> tracker) {
      tracker.extendUpTo(FOREVER);
    }
    options.group().ifPresent(group -> ignoreLostWorkers(broker, pattern, group));
    return consumer;
  }

  private static void ignoreLostWorkers(BlipMQ broker, String pattern, String group) {
    try {
      if (broker.topics().groupSettings(pattern, group).maxLostWorkers().orElse(0) != 0) {
        broker.topics().alterGroup(pattern, group, GroupSettings.unchanged().withMaxLostWorkers(0));
      }
    } catch (BlipException | UnsupportedOperationException e) {
      // An older broker counts none. Any other failure is tried again with the next consumer.
      LOG.debug("event=group_not_altered group={} reason={}", group, e.getMessage());
    }
  }
}
