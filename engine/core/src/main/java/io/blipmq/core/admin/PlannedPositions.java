package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.topic.NumberedTopic;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The positions that a preview returns and a seek takes: an offset for each partition. The topics
 * of a pattern come and go, so there a checksum of those topics follows. It is part of the list,
 * and so every program that passes the list on is protected. One thread.
 */
final class PlannedPositions {
  private final CRC32C checksum = new CRC32C();

  /** Adds the next topic, in the order of their names. */
  void add(NumberedTopic topic) {
    // Without a journal, a restart gives the same serials to other names.
    checksum.update((topic.serial() + " " + topic.name() + "\0").getBytes(StandardCharsets.UTF_8));
  }

  List<Long> of(Subscription group, List<Long> offsets) {
    return TopicName.isPattern(group.pattern())
        ? Stream.concat(offsets.stream(), Stream.of(checksum.getValue())).toList()
        : offsets;
  }

  /**
   * Moves a group. The caller holds the registry lock, so that no topic comes or goes meanwhile.
   *
   * @throws BlipException.Conflict if the positions are those of other topics
   */
  static void seek(TopicRegistry topics, Subscription group, List<Long> positions) {
    if (!TopicName.isPattern(group.pattern())) {
      group.positions().seek(positions);
    } else if (positions.isEmpty() || positions.getLast() != checksum(topics, group)) {
      throw new BlipException.Conflict(
          "the positions are not those of the topics that %s matches now; repeat the dry run"
              .formatted(group.pattern()));
    } else {
      group.positions().seek(positions.subList(0, positions.size() - 1));
    }
  }

  private static long checksum(TopicRegistry topics, Subscription group) {
    var now = new PlannedPositions();
    group.positions().topics().stream()
        .flatMap(name -> Stream.ofNullable(topics.entry(name)))
        .filter(NumberedTopic.class::isInstance)
        .map(NumberedTopic.class::cast)
        .forEach(now::add);
    return now.checksum.getValue();
  }
}
