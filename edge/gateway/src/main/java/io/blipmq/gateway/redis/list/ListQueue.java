package io.blipmq.gateway.redis.list;

import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.access.TopicList;
import io.blipmq.core.subscription.Leases;
import io.blipmq.core.topic.BrokerTopic;

/** A list that exists in the engine. Any thread. */
final class ListQueue {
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

  /** The number of sweeps since it was last used. Only the sweep accesses it. */
  int idleSweeps;

  ListQueue(BrokerTopic topic, GroupAccess group, Leases leases, TopicList list) {
    this.topic = topic;
    this.group = group;
    this.leases = leases;
    this.list = list;
  }
}
