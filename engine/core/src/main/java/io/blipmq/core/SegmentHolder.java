package io.blipmq.core;

import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.registry.recovery.EngineNeeds;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A topic or group that keeps a segment of the log from being deleted.
 *
 * @param segment the number of the segment's first record
 * @param group the group with unsettled messages in it; empty if the topic's retention or its dead
 *     letters keep the segment
 */
public record SegmentHolder(long segment, String topic, Optional<String> group) {
  private static final int MAX_GROUPS = 16;

  /**
   * Returns the holders of these segments, as of the log's last attempt to free space. Returns a
   * sample if there are many.
   */
  static Set<SegmentHolder> find(EngineNeeds needs, Set<Long> segments) {
    Set<SegmentHolder> holders = new LinkedHashSet<>();
    for (LogNeeds.Pin pin : needs.pins().get()) {
      if (!segments.contains(pin.segment())) {
        continue;
      }
      needs
          .topic(pin.topic())
          .ifPresent(topic -> {
            List<SegmentHolder> groups =
                needs.subscriptions().reading(topic.name()).stream()
                    .filter(one -> new SubscriptionReport(one).pins(pin))
                    .limit(MAX_GROUPS)
                    .map(one ->
                        new SegmentHolder(pin.segment(), topic.name(), Optional.of(one.name())))
                    .toList();
            holders.addAll(
                groups.isEmpty()
                    ? List.of(new SegmentHolder(pin.segment(), topic.name(), Optional.empty()))
                    : groups);
          });
    }
    return holders;
  }
}
