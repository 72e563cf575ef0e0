package io.blipmq.core;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.recovery.EngineNeeds;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Who has still to settle something that a segment of the log has.
 *
 * @param segment the number of its first record
 * @param group empty if nobody has, and the topic keeps it: by its retention, or as dead letters
 */
public record SegmentHolder(long segment, String topic, Optional<String> group) {
  private static final int MAX_GROUPS = 16;

  /** Who holds back some segments, as the last round has found it; a part, if many do. */
  static Set<SegmentHolder> find(EngineNeeds needs, Set<Long> segments) {
    Set<SegmentHolder> holders = new LinkedHashSet<>();
    for (LogNeeds.Pin pin : needs.pins().get()) {
      if (!segments.contains(pin.segment())) {
        continue;
      }
      needs
          .awake(pin.topic())
          .ifPresent(topic -> {
            List<SegmentHolder> groups =
                needs.subscriptions().reading(topic.name()).stream()
                    .filter(one -> one.pins(pin))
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
