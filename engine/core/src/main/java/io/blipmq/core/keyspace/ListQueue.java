package io.blipmq.core.keyspace;

import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.access.TopicList;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.topic.BrokerTopic;
import java.util.concurrent.atomic.AtomicInteger;

/** A topic and the group that makes it a list. Its public methods serve pushes. Any thread. */
public final class ListQueue {
  final BrokerTopic topic;
  final GroupAccess group;
  final Leases leases;
  final TopicList list;

  /** Held by a transaction while it reads values and removes them; never by an event loop. */
  final Object draining = new Object();

  /** Whether its first push was at the left. Messages without a side are then shown there. */
  volatile boolean newestFirst;

  /** Whether a client has used it since the last sweep. */
  volatile boolean used = true;

  /** Whether the views with its values could not be stored, so that DEL does not try again. */
  volatile boolean viewsUnstorable;

  /** Whether it was a view until the list of its values was deleted, and has had no push since. */
  volatile boolean replacesView;

  /** The number of transfers to it that are not stored yet. */
  final AtomicInteger arriving = new AtomicInteger();

  /** The number of values that are moving to it from itself. It exists while there are any. */
  final AtomicInteger rotating = new AtomicInteger();

  /** The number of sweeps since it was last used. Only the sweep accesses it. */
  int idleSweeps;

  ListQueue(BrokerTopic topic, GroupAccess group, Leases leases, TopicList list) {
    this.topic = topic;
    this.group = group;
    this.leases = leases;
    this.list = list;
  }

  /** Returns the topic that takes the list's values, in its first partition. */
  public BrokerTopic topic() {
    return topic;
  }

  /** Records the side of a push. Call it from {@code PublishListener.placed}. */
  public void placed(long firstOffset, int count, boolean left) {
    list.placed(firstOffset, count, left);
  }

  /** Returns the list's length as of a confirmed push, which later pushes do not change. */
  public long lengthAfter(long firstOffset, int count) {
    return Math.max(count, group.waitingBefore(firstOffset + count));
  }
}
