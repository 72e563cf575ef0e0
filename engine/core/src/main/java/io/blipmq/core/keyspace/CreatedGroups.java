package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.topic.table.Table;

/** Records which groups were created for a stream, and not by another protocol. Stateless. */
final class CreatedGroups {
  /**
   * Keyed by the group's number. Each row's payload is the topic, and its message key the group's
   * name.
   */
  static final String TABLE = "redis/groups";

  private CreatedGroups() {}

  /** Begins a table row that names a group. */
  static Message.Builder row(GroupAccess group) {
    return Message.builder(group.topic()).key(group.name());
  }

  /** Notes that a Redis client has created a group. */
  static void remember(Broker broker, GroupAccess group) {
    Message row = row(group).build();
    try {
      broker.table(TABLE).put(Long.toString(group.id()), row, Table.NOBODY);
    } catch (BlipException.QueueFull e) {
      broker.deleteGroup(group.topic(), group.name());
      throw e;
    }
  }

  static boolean isRemembered(Broker broker, GroupAccess group) {
    return broker.table(TABLE).get(Long.toString(group.id())) != null;
  }

  static void forget(Broker broker, GroupAccess group) {
    broker.table(TABLE).remove(Long.toString(group.id()), Table.NOBODY);
    broker.table(DeliveredMark.TABLE).remove(Long.toString(group.id()), Table.NOBODY);
  }
}
