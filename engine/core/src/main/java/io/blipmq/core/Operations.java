package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.SeekPreview;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DelayedMessages;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What operators do to messages and groups. Where something is destroyed, they can look first at
 * what would happen, and then have exactly that done. Does not wait for the log: report a change as
 * done {@link Broker#afterRecorded(String, ConsumerState.RecordedListener)}. Any thread, but where
 * it says that it may wait.
 */
public final class Operations {
  private final Broker broker;

  Operations(Broker broker) {
    this.broker = broker;
  }

  /**
   * What a purge takes away.
   *
   * @param messages how many that somebody could still get
   * @param bytes what they take in memory, or about that if they are in the log only
   * @param upTo for each partition, the offset behind the last of them
   */
  public record Purge(long messages, long bytes, List<Long> upTo) {}

  /**
   * What {@link #purge} would take away.
   *
   * @param upTo an offset for each partition; empty for all that is there now
   */
  public Purge previewPurge(String topic, List<Long> upTo) {
    refuseOwn(topic);
    return preview(broker.topics().require(topic), upTo);
  }

  /**
   * Takes a topic's messages away from everybody: from groups that had still to get them, and from
   * those that come later. Who has one in flight can still settle it. Delayed messages stay.
   */
  public Purge purge(String topic, List<Long> upTo) {
    refuseOwn(topic);
    return broker.locked(() -> {
      BrokerTopic found = broker.topics().require(topic);
      Purge purge = preview(found, upTo);
      broker.topics().purge(found, purge.upTo());
      return purge;
    });
  }

  private static Purge preview(BrokerTopic topic, List<Long> upTo) {
    List<Partition> partitions = topic.partitions();
    if (!upTo.isEmpty() && upTo.size() != partitions.size()) {
      throw new BlipException.InvalidRequest(
          "there are "
              + upTo.size()
              + " offsets for the "
              + partitions.size()
              + " partitions of topic "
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
      messages += end - first;
      bytes += partitions.get(i).bytes(first, end);
      ends.add(end);
    }
    return new Purge(messages, bytes, ends);
  }

  // ---- groups

  /** Has a group deliver nothing to its consumers, or go on. */
  public void pause(String pattern, String group, boolean pause) {
    broker.locked(() -> {
      Subscription found = group(pattern, group);
      broker.subscriptions().pause(found, pause);
      return found;
    });
  }

  /** Returns the group of that name of a topic or pattern. */
  public Optional<Subscription> findGroup(String pattern, String group) {
    return broker.subscriptions().named(pattern, group);
  }

  private Subscription group(String pattern, String group) {
    return findGroup(pattern, group)
        .orElseThrow(() -> broker.subscriptions().noGroup(pattern, group));
  }

  /**
   * What a move of a group would do.
   *
   * @param from when the first message that comes next was created, for each partition; empty where
   *     none is there
   * @param positions where it would go on, for {@link #seek(String, String, List,
   *     ConsumerState.RecordedListener)}
   */
  public record Seek(
      long again, long skipped, List<Optional<Instant>> from, List<Long> positions) {}

  /** Looks what a move would do; for threads that may wait. */
  public Seek previewSeek(String pattern, String group, StartPosition to) {
    Subscription subscription = group(pattern, group);
    long again = 0;
    long skipped = 0;
    List<Optional<Instant>> from = new ArrayList<>();
    List<Long> positions = new ArrayList<>();
    for (Partition partition : subscription.partitions()) {
      SeekPreview preview = subscription.preview(partition, offset(subscription, partition, to));
      again += preview.again();
      skipped += preview.skipped();
      from.add(firstCreated(partition, preview.to()));
      positions.add(preview.to());
    }
    return new Seek(again, skipped, from, positions);
  }

  private static long offset(Subscription group, Partition partition, StartPosition to) {
    return to instanceof StartPosition.LastCommitted
        ? group.committed(partition)
        : MessageBrowser.offset(partition, to);
  }

  private static Optional<Instant> firstCreated(Partition partition, long offset) {
    List<Instant> first = new ArrayList<>(1);
    var ignored =
        MessageScan.run(
            partition,
            offset,
            partition.visible(),
            (at, message) -> !first.add(Instant.ofEpochMilli(message.createdMillis())));
    return first.stream().findFirst();
  }

  /** Moves a group, for all its consumers; what they have is forgotten. */
  public void seek(
      String pattern, String group, StartPosition to, ConsumerState.RecordedListener done) {
    Subscription subscription = group(pattern, group);
    subscription.seek(to);
    subscription.afterRecorded(done);
  }

  /** Moves a group to what {@link #previewSeek} has shown. */
  public void seek(
      String pattern, String group, List<Long> positions, ConsumerState.RecordedListener done) {
    Subscription subscription = group(pattern, group);
    subscription.seek(positions);
    subscription.afterRecorded(done);
  }

  // ---- messages

  /** Pages through the messages of a topic. */
  public MessageBrowser browse(String topic, MessageBrowser.Choice choice) {
    return new MessageBrowser(broker, topic, choice);
  }

  /** The dead letters of a group. */
  public DeadLetterQueue deadLetters(String topic, String group) {
    return DeadLetterQueue.of(broker, topic, group);
  }

  /** Open dead letters of all groups that have some, behind the name of a dead-letter topic. */
  public List<DeadLetterQueue.Summary> deadLetters(String after, int most) {
    return DeadLetterQueue.all(broker, after, most);
  }

  /** Messages that are not visible yet. */
  public DelayedMessages delayed() {
    return broker.delayed();
  }

  /** Refuses to take away what the broker says itself, such as who has changed what. */
  static void refuseOwn(String topic) {
    if (topic.startsWith("$") && !topic.startsWith(DeadLetters.PREFIX)) {
      throw new BlipException.NotPermitted(
          "topic " + topic + " is the broker's own, and its messages stay");
    }
  }
}
