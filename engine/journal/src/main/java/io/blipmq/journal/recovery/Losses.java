package io.blipmq.journal.recovery;

import io.blipmq.api.internal.Plural;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.segment.SegmentAudit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects what the holes that a start passes have cost, and reports it to the health check and to
 * the engine. A segment's index names the offsets in its holes; for other holes, {@link
 * LostOffsets} infers them. Not thread-safe.
 */
final class Losses {
  private final TopicNames names;
  private final LostOffsets skipped = new LostOffsets();
  private final List<Explained> explained = new ArrayList<>();
  private final Set<Integer> groups = new HashSet<>();

  /** The topics and groups that have records after a hole, but none that creates them. */
  private final Set<Integer> namelessTopics = new HashSet<>();

  private final Set<Integer> namelessGroups = new HashSet<>();

  /** The first id lost in each replayed hole. */
  private final Set<Long> replayed = new HashSet<>();

  private record Explained(long segment, SegmentAudit.Hole hole, List<SegmentAudit.Range> lost) {
    boolean isOf(Damage damage) {
      return damage.segment() == segment
          && (damage.offset() < hole.to() && damage.lostRecords() > 0)
          && (damage.offset() >= hole.from() || damage.firstLostId() == hole.firstLostId());
    }
  }

  Losses(TopicNames names) {
    this.names = names;
  }

  /** Returns the inference for holes that no index explains. */
  LostOffsets skipped() {
    return skipped;
  }

  /** Notes a hole at a position of an audited segment. */
  void hole(long segment, SegmentAudit audit, long position, long firstLostId) {
    SegmentAudit.Hole hole = audit.holes().get(position);
    if (hole != null && audit.explains(position)) {
      explained.add(new Explained(segment, hole, audit.lost(position)));
    } else {
      skipped.gap(firstLostId);
    }
  }

  /** Notes that the replay lacks the records from an id on, which may have created anything. */
  void notReplayed(long firstLostId) {
    replayed.add(firstLostId);
  }

  /** Takes the next record of the replay, which the topics' names have seen already. */
  void see(LogRecord record) {
    skipped.see(record);
    switch (record) {
      case LogRecord.Publish publish -> uses(publish.topic());
      case LogRecord.Delay delay -> uses(delay.topic());
      case LogRecord.PartitionState state -> uses(state.topic());
      case LogRecord.TopicCreated created -> namelessTopics.remove(created.topic());
      case LogRecord.TopicDeleted deleted -> namelessTopics.remove(deleted.topic());
      case LogRecord.SubscriptionOpened opened -> {
        groups.add(opened.subscription());
        namelessGroups.remove(opened.subscription());
      }
      case LogRecord.SubscriptionClosed closed -> {
        groups.remove(closed.subscription());
        namelessGroups.remove(closed.subscription());
      }
      case LogRecord.Settle settle -> {
        if (!replayed.isEmpty() && !groups.contains(settle.subscription())) {
          namelessGroups.add(settle.subscription());
        }
      }
      default -> {} // The other records do not show that a topic or group exists.
    }
  }

  private void uses(int topic) {
    if (!replayed.isEmpty() && topic != LogRecord.Publish.ERRORS && !names.knows(topic)) {
      namelessTopics.add(topic);
    }
  }

  /** Names the losses of each known damage, and tells the reader all lost offsets. */
  void report(JournalHealth health, MessageLog.Reader reader) {
    for (Damage damage : health.damages()) {
      explained.stream()
          .filter(one -> one.isOf(damage))
          .flatMap(one -> one.lost().stream())
          .forEach(range -> health.lost(damage, range, names));
      for (SegmentAudit.Range range : skipped.found(gap -> gap == damage.firstLostId())) {
        health.lost(damage, range, names);
      }
    }
    health.damages().stream()
        .filter(damage -> damage.lostRecords() > 0 && replayed.contains(damage.firstLostId()))
        .findFirst()
        .ifPresent(damage -> reportNameless(health, damage));
    List<SegmentAudit.Range> all = new ArrayList<>(skipped.found(gap -> true));
    explained.forEach(one -> all.addAll(one.lost()));
    all.forEach(one -> reader.lost(one.topic(), one.partition(), one.first(), one.last() + 1));
  }

  private void reportNameless(JournalHealth health, Damage damage) {
    if (!namelessTopics.isEmpty()) {
      health.lost(
          damage, "the name and all messages of " + Plural.plain(namelessTopics.size(), "topic"));
    }
    if (!namelessGroups.isEmpty()) {
      health.lost(
          damage, "the name and position of " + Plural.plain(namelessGroups.size(), "group"));
    }
  }
}
