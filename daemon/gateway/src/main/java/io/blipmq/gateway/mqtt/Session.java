package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The state of an MQTT client that can outlast a connection. Used on the event loop of its current
 * connection, or under the lock of {@link Sessions} while it has none.
 */
final class Session {
  /** The expiry interval that means never. */
  static final long FOREVER = 0xFFFF_FFFFL;

  final String clientId;

  /** Whether the session is persistent, and so can outlive its connection. */
  final boolean persistent;

  /** The session's owner; see {@link Principal#owner}. */
  String owner = "";

  /** The name by which messages identify this client; empty until its first connection. */
  String pseudonym = "";

  long expirySeconds;
  final GrantedSubscriptions subscriptions = new GrantedSubscriptions();
  final PacketIdentifiers window = new PacketIdentifiers();

  /** The client's QoS 2 publishes that await PUBREL, by packet identifier. */
  final Map<Integer, Incoming> incoming = new HashMap<>(0);

  /** The retained messages still to be sent, with one iterator for each new subscription. */
  final ArrayDeque<RetainedWalk> walks = new ArrayDeque<>(0);

  /** Whether the session has had an earlier connection, and so may have a backlog. */
  boolean resumed;

  /**
   * Whether its QoS 0 subscriptions keep their backlog until the client returns. Only sessions
   * stored by older releases have one; now such subscriptions are suspended while offline.
   */
  boolean keepsQos0Backlog;

  /**
   * Whether it may have missed messages of a mirror, but stays for the sake of its local ones. Its
   * client is told that the session is gone, and still gets those.
   */
  boolean hasGap;

  /** The expiry timer; null while the session is connected, or if it never expires. */
  @Nullable Timeout expiry;

  /** The session's removal from the journal, with any error; null until the session has ended. */
  @Nullable CompletableFuture<Optional<BlipException>> removal;

  /** The message to publish if the client leaves without DISCONNECT. */
  ClientPacket.@Nullable Publish will;

  Session(String clientId, long expirySeconds) {
    this.clientId = clientId;
    this.expirySeconds = expirySeconds;
    this.persistent = expirySeconds > 0;
  }

  /** Returns whether the client knows of a QoS 2 exchange that is not complete. */
  boolean hasOpenExchange() {
    return !incoming.isEmpty()
        || window.inOrder().stream()
            .anyMatch(one ->
                one.qos == 2
                    && one.state != InFlight.State.NOTED
                    && one.state != InFlight.State.DONE);
  }

  /**
   * Returns the route of a topic, for one shared subscription or for all matching filters.
   *
   * @param permitted whether the current client may read the topic
   * @param retainsAsPublished whether the client supports that option; if not, live messages never
   *     have RETAIN
   */
  Route route(
      String topic,
      @Nullable GrantedSubscription shared,
      boolean permitted,
      boolean retainsAsPublished) {
    List<GrantedSubscription> matching =
        shared == null ? subscriptions.matching(topic) : List.of(shared);
    int qos = 0;
    boolean noLocal = !matching.isEmpty();
    boolean retainAsPublished = false;
    for (GrantedSubscription granted : matching) {
      ClientPacket.Filter options = granted.options();
      qos = Math.max(qos, options.qos());
      noLocal &= options.noLocal();
      retainAsPublished |= retainsAsPublished && options.retainAsPublished();
    }
    return Route.of(
        topic,
        qos,
        identifiers(matching),
        new Route.Options(noLocal, retainAsPublished, permitted));
  }

  /**
   * Returns the identifier of each subscription that has one, including duplicates [MQTT-3.3.4-4].
   */
  private static int[] identifiers(List<GrantedSubscription> matching) {
    if (matching.size() == 1 && matching.getFirst().identifier() == 0) {
      return new int[0];
    }
    return matching.stream()
        .mapToInt(GrantedSubscription::identifier)
        .filter(one -> one > 0)
        .sorted()
        .toArray();
  }

  /** The producer and sequence number by which the engine recognizes repeats of a QoS 2 publish. */
  static final class Incoming {
    final long producer;
    final long sequence;

    /** Whether the engine has confirmed it. */
    boolean confirmed;

    /** The producer id of the connection that last received it; 0 if that was before a restart. */
    long receiver;

    /** Whether the engine's answer is outstanding. */
    boolean underWay;

    /** How many repeats of the PUBLISH, and how many PUBRELs, have arrived in the meantime. */
    int repeats;

    int releases;

    Incoming(long producer, long sequence) {
      this.producer = producer;
      this.sequence = sequence;
    }
  }
}
