package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.StartPosition;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.WaitingMessages;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.Partition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group of one topic, for a caller that may read it. Offsets refer to the topic's first
 * partition, and ranges exclude their end. Two instances are equal if they stand for the same
 * group; a group that is deleted and created again counts as a different group. Any thread.
 */
public final class GroupAccess {
  private final Registry registry;
  private final Subscription group;
  private final Partition partition;

  GroupAccess(Registry registry, Subscription group, Partition partition) {
    this.registry = registry;
    this.group = group;
    this.partition = partition;
  }

  /** Returns the group's id, which the broker never reuses. */
  public long id() {
    return group.serial();
  }

  public String name() {
    return group.name();
  }

  public String topic() {
    return group.pattern();
  }

  /** Returns false once the group or its topic has been deleted. */
  public boolean exists() {
    return group.equals(registry.subscriptions().byId(group.id()).orElse(null));
  }

  public boolean isPaused() {
    return group.isPaused();
  }

  /** Whether the group has consumers, or lease owners that were active in the last minute. */
  public boolean hasConsumers() {
    return group.hasConsumers();
  }

  /** Returns the settings that were set on this group, without the defaults. */
  public GroupSettings ownSettings() {
    return group.ownSettings();
  }

  /** Returns the next offset that the group reads; negative once the topic has been deleted. */
  public long position() {
    return group.positions().position(partition);
  }

  /** Returns the offset below which everything is settled. */
  public long committed() {
    return group.positions().committed(partition);
  }

  /** Returns how many messages are not settled, those in flight included. */
  public long lag() {
    return group.lag();
  }

  /** Returns how many messages are neither settled nor in flight. */
  public long waiting() {
    return group.positions().waiting();
  }

  /** Like {@link #waiting}, but does not count unread messages at or after {@code end}. */
  public long waitingBefore(long end) {
    return group.positions().waitingBefore(end);
  }

  /** Returns how many offsets of a range are not settled. */
  public long unsettled(long from, long to) {
    return group.positions().unsettled(partition, from, to);
  }

  /** Returns whether an unsettled message has been delivered since the broker started. */
  public boolean wasDelivered(long offset) {
    return new SubscriptionReport(group).wasDelivered(partition, offset);
  }

  /** Settles a range, whoever holds its messages; returns how many were not settled before. */
  public long discard(long from, long to) {
    return group.positions().discard(partition, from, to);
  }

  /** Acknowledges an offset, whoever holds its message; returns 1 unless it was settled before. */
  public long acknowledge(long offset) {
    return group.positions().discard(partition, offset, offset + 1, Outcome.ACKNOWLEDGED);
  }

  /** Returns the offsets that are neither settled nor in flight, as ascending from/to pairs. */
  public List<Long> waitingRanges() {
    return new WaitingMessages(group).waitingRanges(partition);
  }

  /** Returns the highest offset of a range that is neither settled nor in flight, or -1. */
  public long lastWaiting(long from, long to) {
    return new WaitingMessages(group).lastWaiting(partition, from, to);
  }

  /** Settles a range, except for messages in flight; returns how many it has settled. */
  public long discardWaiting(long from, long to) {
    return new WaitingMessages(group).discardWaiting(partition, from, to);
  }

  /** Returns how many separate ranges are settled above {@link #committed}; each takes memory. */
  public int settledRanges() {
    return group.positions().settledRanges(partition);
  }

  /** Moves the group to an offset, and ends all its leases. */
  public void seek(long offset) {
    group.positions().seek(new StartPosition.Offset(offset));
  }

  /** Calls the listener once the journal has stored the group and all its settlements so far. */
  public void afterRecorded(RecordedListener listener) {
    registry.afterRecorded(
        topic(),
        name(),
        new RecordedListener() {
          @Override
          public void recorded() {
            group.afterRecorded(listener);
          }

          @Override
          public void failed(BlipException reason) {
            listener.failed(reason);
          }
        });
  }

  /** Returns the group's leases for the protocol named in the terms, and applies those terms. */
  public Leases leases(Leases.Terms terms) {
    return leases(registry, group, terms);
  }

  static Leases leases(Registry registry, Subscription group, Leases.Terms terms) {
    return Leases.of(
        group,
        terms,
        () -> registry.topics().settings(group.pattern(), registry.config().subscriptions()));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof GroupAccess access && group.equals(access.group);
  }

  @Override
  public int hashCode() {
    return group.id();
  }
}
