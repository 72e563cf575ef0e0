package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.explain.Amounts;
import io.blipmq.core.table.Table;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Incidents;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Which groups sessions share. A group that exists for nobody but them ends with the last one that
 * has it; one that was there before stays. Any thread.
 */
final class SharedGroups {
  private final Broker broker;
  private final Incidents incidents;
  private final Table made;
  private final Map<String, Set<Session>> members = new HashMap<>();

  SharedGroups(Broker broker, Incidents incidents) {
    this.incidents = incidents;
    this.broker = broker;
    this.made = broker.table("mqtt/shares");
  }

  /** A session has it, and will attach to it; returns false if it was a member already. */
  synchronized boolean join(Session session, GrantedSubscription shared) {
    if (!members.containsKey(shared.filter())
        && !broker.hasGroup(shared.pattern(), shared.group())) {
      made.put(shared.filter(), Message.of(""), Table.NOBODY);
    }
    return add(session, shared);
  }

  /** Nothing is to wait for a session in it any longer. Idempotent. */
  synchronized void leave(Session session, GrantedSubscription shared) {
    Set<Session> left = members.get(shared.filter());
    if (left == null || !left.remove(session) || !left.isEmpty()) {
      return;
    }
    members.remove(shared.filter());
    if (made.get(shared.filter()) != null) {
      made.remove(shared.filter(), Table.NOBODY);
      reportWaiting(session, shared);
      try {
        broker.admin().deleteGroup(shared.pattern(), shared.group());
      } catch (BlipException.SubscriptionNotFound e) {
        // Somebody else was first, or it never came to be.
      }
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

  /** Does something with a group that sessions have made, if it is there; it stays meanwhile. */
  synchronized void whileMade(String pattern, String group, Runnable what) {
    if (made.get(GrantedSubscription.filter(group, pattern)) != null) {
      what.run();
    }
  }

  /** A session that has it was found at the start. */
  synchronized void recover(Session session, GrantedSubscription shared) {
    add(session, shared);
  }

  private boolean add(Session session, GrantedSubscription shared) {
    return members.computeIfAbsent(shared.filter(), filter -> new HashSet<>(2)).add(session);
  }
}
