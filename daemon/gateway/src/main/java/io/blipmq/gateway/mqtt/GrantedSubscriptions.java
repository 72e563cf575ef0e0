package io.blipmq.gateway.mqtt;

import io.blipmq.core.topic.FilterShapes;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A session's subscriptions, indexed by filter. Only {@link #all} and {@link #areAlike} take time
 * proportional to their number. Used by the session's thread.
 */
final class GrantedSubscriptions {
  private final Map<String, GrantedSubscription> byFilter = new LinkedHashMap<>(4);
  private final FilterShapes shapes = new FilterShapes();
  private int acknowledged;
  private int noLocal;

  int size() {
    return byFilter.size();
  }

  Collection<GrantedSubscription> all() {
    return byFilter.values();
  }

  @Nullable GrantedSubscription get(String filter) {
    return byFilter.get(filter);
  }

  /** Adds a subscription, or replaces the one with its filter. */
  void put(GrantedSubscription granted) {
    remove(granted.filter());
    byFilter.put(granted.filter(), granted);
    if (!granted.shared()) {
      shapes.add(granted.filter());
      count(granted, 1);
    }
  }

  @Nullable GrantedSubscription remove(String filter) {
    GrantedSubscription granted = byFilter.remove(filter);
    if (granted != null && !granted.shared()) {
      shapes.remove(filter);
      count(granted, -1);
    }
    return granted;
  }

  private void count(GrantedSubscription granted, int more) {
    acknowledged += granted.options().qos() > 0 ? more : 0;
    noLocal += granted.options().noLocal() ? more : 0;
  }

  /** Returns whether any unshared subscription has QoS 1 or 2. */
  boolean anyAcknowledged() {
    return acknowledged > 0;
  }

  /** Returns whether a topic gets the same options, whichever unshared subscriptions it matches. */
  boolean areAlike() {
    List<GrantedSubscription> own = all().stream().filter(one -> !one.shared()).toList();
    return own.size() == 1
        || own.stream()
            .allMatch(
                one -> one.identifier() == 0 && areAlike(one.options(), own.getFirst().options()));
  }

  private static boolean areAlike(ClientPacket.Filter a, ClientPacket.Filter b) {
    return a.qos() == b.qos()
        && a.noLocal() == b.noLocal()
        && a.retainAsPublished() == b.retainAsPublished();
  }

  boolean anyNoLocal() {
    return noLocal > 0;
  }

  /** Returns the unshared subscriptions that match a topic. */
  List<GrantedSubscription> matching(String topic) {
    List<GrantedSubscription> matching = new ArrayList<>(1);
    for (String filter : shapes.candidates(topic)) {
      GrantedSubscription granted = byFilter.get(filter);
      if (granted != null && !granted.shared()) {
        matching.add(granted);
      }
    }
    return matching;
  }
}
