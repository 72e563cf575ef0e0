package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.core.timer.Timeout;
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
 * What a client and the broker know of each other beyond a connection. Touched by the event loop of
 * the connection that has it; while none has it, under the lock of {@link Sessions}.
 */
final class Session {
  /** Never: the largest number of seconds that MQTT can say. */
  static final long FOREVER = 0xFFFF_FFFFL;

  final String clientId;

  /** Whether it can outlive its connection. */
  final boolean lasting;

  /** Whose it is, as {@link Principal#owner} has it. */
  String owner = "";

  /** What messages call its client; empty until a connection has it. */
  String pseudonym = "";

  long expirySeconds;
  final GrantedSubscriptions subscriptions = new GrantedSubscriptions();
  final PacketIdentifiers window = new PacketIdentifiers();

  /** QoS 2 from the client, by packet identifier, until PUBREL. */
  final Map<Integer, Incoming> incoming = new HashMap<>(0);

  /** Retained messages that are still to be sent, for one new subscription after the other. */
  final ArrayDeque<RetainedWalk> walks = new ArrayDeque<>(0);

  /** Whether it has had a connection before this one, and so may have a backlog. */
  boolean resumed;

  /**
   * Whether its QoS 0 subscriptions keep their backlog until the client returns. Only a session
   * that was stored before such subscriptions were suspended can have one.
   */
  boolean keepsQos0Backlog;

  /** Ends it; null while it is connected, or never ends. */
  @Nullable Timeout expiry;

  /** Its removal from the journal, with the error if that failed; null until it has ended. */
  @Nullable CompletableFuture<Optional<BlipException>> removal;

  /** What is published if the client goes without a word. */
  ClientPacket.@Nullable Publish will;

  Session(String clientId, long expirySeconds) {
    this.clientId = clientId;
    this.expirySeconds = expirySeconds;
    this.lasting = expirySeconds > 0;
  }

  /**
   * How messages of a topic go out: by one group, or by all filters that match.
   *
   * @param permitted whether the client that has the session now may have them
   * @param retainsAsPublished whether it knows that option: to others, what is delivered is never
   *     RETAIN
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

  /** One for each subscription that has one, though some may be the same [MQTT-3.3.4-4]. */
  private static int[] identifiers(List<GrantedSubscription> matching) {
    return matching.stream()
        .mapToInt(GrantedSubscription::identifier)
        .filter(one -> one > 0)
        .sorted()
        .toArray();
  }

  /** The producer and sequence that a QoS 2 publish has in the engine, whoever sends it again. */
  static final class Incoming {
    final long producer;
    final long sequence;

    /** Whether the engine has it for sure. */
    boolean confirmed;

    /** The producer of the connection that it came on last; 0 if that was before a restart. */
    long receiver;

    /** Whether it is on its way to the engine. */
    boolean underWay;

    /** How often it came again meanwhile, and how often PUBREL did. */
    int repeats;

    int releases;

    Incoming(long producer, long sequence) {
      this.producer = producer;
      this.sequence = sequence;
    }
  }
}
