package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Purge;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.Patterns;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.Positions;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.status.SeekPreview;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Works out what an operation would do, and changes nothing. Stateless. */
final class Previews {
  private Previews() {}

  static Purge purge(BrokerTopic topic, List<Long> upTo) {
    upTo.forEach(StartPosition.Offset::new); // throws for a negative offset
    List<Partition> partitions = topic.partitions();
    if (!upTo.isEmpty() && upTo.size() != partitions.size()) {
      throw new BlipException.InvalidRequest(
          "the request has "
              + Plural.plain(upTo.size(), "offset")
              + " for the "
              + Plural.plain(partitions.size(), "partition")
              + " of topic "
              + topic.name()
              + "; give one for each");
    }
    long messages = 0;
    long bytes = 0;
    List<Long> ends = new ArrayList<>();
    for (int i = 0; i < partitions.size(); i++) {
      long there = partitions.get(i).visible();
      long end = upTo.isEmpty() ? there : Math.min(there, upTo.get(i));
      long first = Math.min(end, partitions.get(i).first());
      long count = partitions.get(i).messages(first, end);
      messages += count;
      bytes += count == 0 ? 0 : partitions.get(i).bytes(first, end);
      ends.add(end);
    }
    return Purge.of(messages, bytes, ends).withDelayed(topic.delayed());
  }

  /** Works out the effect of a seek. May read the log. */
  static SeekPlan seek(TopicRegistry topics, Subscription subscription, StartPosition to) {
    List<SeekPreview> previews = new ArrayList<>();
    List<Optional<Instant>> from = new ArrayList<>();
    var planned = new PlannedPositions();
    subscription.positions().prepareSeek(to);
    for (String name : subscription.positions().topics()) {
      topics
          .resting()
          .visit(
              name,
              topic -> {
                planned.add(topic);
                for (Partition partition : topic.partitions()) {
                  SeekPreview preview =
                      subscription
                          .positions()
                          .preview(partition, offset(subscription, partition, to));
                  previews.add(ofOwnNames(subscription, partition, preview));
                  from.add(firstCreated(subscription, partition, preview.to()));
                }
              });
    }
    long again = previews.stream().mapToLong(SeekPreview::again).sum();
    boolean forward =
        switch (to) {
          case StartPosition.Earliest _, StartPosition.LastCommitted _ -> false;
          case StartPosition.Latest _, StartPosition.Offset _, StartPosition.Time _ -> again == 0;
        };
    return SeekPlan.of(
        again,
        previews.stream().mapToLong(SeekPreview::skipped).sum(),
        from,
        planned.of(subscription, previews.stream().map(SeekPreview::to).toList(), forward));
  }

  private static long offset(Subscription group, Partition partition, StartPosition to) {
    if (to instanceof StartPosition.Latest) {
      // A consumer can pass an end that is read here, before the group is locked.
      return Long.MAX_VALUE;
    }
    return to instanceof StartPosition.LastCommitted
        ? group.positions().committed(partition)
        : MessageBrowser.offset(partition, to);
  }

  /** A group that reads only some names has settled the messages of the others, or will. */
  private static SeekPreview ofOwnNames(Subscription group, Partition partition, SeekPreview all) {
    BrokerTopic topic = partition.topic();
    if (!topic.isPattern() || Patterns.covers(group.pattern(), topic.name())) {
      return all;
    }
    long[] again = {0};
    long[] skipped = {0};
    Positions positions = group.positions();
    var _ =
        MessageScan.run(
            partition,
            all.skipped() == 0 ? all.to() : positions.committed(partition),
            all.again() == 0 ? all.to() : partition.visible(),
            (offset, message) -> {
              if (reads(group, partition, message)) {
                long unsettled = positions.unsettled(partition, offset, offset + 1);
                skipped[0] += offset < all.to() ? unsettled : 0;
                again[0] += offset >= Math.max(all.to(), partition.firstKept()) ? 1 - unsettled : 0;
              }
              return true;
            });
    return new SeekPreview(all.to(), again[0], skipped[0]);
  }

  private static boolean reads(Subscription group, Partition partition, Message message) {
    return group.pattern().isEmpty()
        ? group.positions().position(partition, partition.topic().nameOf(message)) >= 0
        : StoredNames.matches(group.pattern(), message);
  }

  private static Optional<Instant> firstCreated(
      Subscription group, Partition partition, long offset) {
    List<Instant> first = new ArrayList<>(1);
    var ignored =
        MessageScan.run(
            partition,
            offset,
            partition.visible(),
            (at, message) ->
                !reads(group, partition, message)
                    || !first.add(Instant.ofEpochMilli(message.createdMillis())));
    return first.stream().findFirst();
  }

  /** Describes how a topic's options differ from the requested ones. */
  static String differences(TopicOptions there, TopicOptions asked) {
    List<String> differences = new ArrayList<>();
    differ(differences, "partitions", there.partitions(), asked.partitions());
    differ(differences, "retention", words(there), words(asked));
    differ(differences, "when full", there.whenFull().text(), asked.whenFull().text());
    differ(differences, "default TTL", there.defaultTtl(), asked.defaultTtl());
    differ(differences, "capacity", there.capacity(), asked.capacity());
    differ(
        differences,
        "overflow",
        there.overflow().map(OverflowPolicy::text).orElse("default"),
        asked.overflow().map(OverflowPolicy::text).orElse("default"));
    return String.join(", ", differences);
  }

  private static void differ(List<String> differences, String what, Object there, Object asked) {
    if (!there.equals(asked)) {
      differences.add(what + " " + there + ", not " + asked);
    }
  }

  private static String words(TopicOptions options) {
    return options
        .retention()
        .map(most ->
            Plural.plain(most.messages(), "message")
                + ", "
                + Plural.plain(most.bytes(), "byte")
                + ", age "
                + most.age())
        .orElse("default");
  }
}
