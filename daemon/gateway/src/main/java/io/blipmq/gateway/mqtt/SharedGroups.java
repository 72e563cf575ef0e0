package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.access.ProtocolState;
import io.blipmq.core.explain.Amounts;
import io.blipmq.core.topic.table.Table;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Incidents;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the members of shared subscriptions. A group that MQTT clients created ends with its last
 * member; a group that already existed stays. Any thread.
 */
final class SharedGroups {
  private final Broker broker;
  private final Incidents incidents;
  private final Table made;
  private final Map<String, Set<Session>> members = new HashMap<>();

  SharedGroups(Broker broker, Incidents incidents) {
    this.incidents = incidents;
    this.broker = broker;
    this.made = broker.protocolState().table(ProtocolState.SHARED_GROUPS);
  }

  /** Adds a session to a group before it attaches. Returns false if it was already a member. */
  synchronized boolean join(Session session, GrantedSubscription shared) {
    if (!members.containsKey(shared.filter())
        && !broker.hasGroup(shared.pattern(), shared.group())) {
      made.put(shared.filter(), Message.of(""), Table.NOBODY);
    }
    return add(session, shared);
  }

  /** Removes a session from a group. Idempotent. */
  synchronized void leave(Session session, GrantedSubscription shared) {
    Set<Session> left = members.get(shared.filter());
    if (left == null || !left.remove(session) || !left.isEmpty()) {
      return;
    }
    members.remove(shared.filter());
    if (made.get(shared.filter()) != null) {
      reportWaiting(session, shared);
      broker.protocolState().deleteQueue(shared.pattern(), shared.group());
      made.remove(shared.filter(), Table.NOBODY);
    }
  }

  private void reportWaiting(Session last, GrantedSubscription shared) {
    long waiting = broker.lag(shared.pattern(), shared.group());
    if (waiting > 0 && shared.options().qos() > 0) {
      incidents.dropped(
          Cause.NOT_FOUND,
          last.clientId,
          ("%s ended when its last member left, and dropped %s; give workers persistent"
                  + " sessions, or create the group first")
              .formatted(shared.filter(), Amounts.count(waiting, "waiting message")));
    }
  }

  /** Runs an action if the group was created over MQTT, and keeps it from ending meanwhile. */
  synchronized void whileMade(String pattern, String group, Runnable what) {
    if (made.get(GrantedSubscription.filter(group, pattern)) != null) {
      what.run();
    }
  }

  /** Restores a membership at startup. */
  synchronized void recover(Session session, GrantedSubscription shared) {
    add(session, shared);
  }

  private boolean add(Session session, GrantedSubscription shared) {
    return members.computeIfAbsent(shared.filter(), filter -> new HashSet<>(2)).add(session);
  }
}
