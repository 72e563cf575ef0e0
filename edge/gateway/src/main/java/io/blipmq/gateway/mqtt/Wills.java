package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.table.Table;
import io.blipmq.core.timer.Timeout;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.DetailEvent;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What is published when a client goes without a word. In a table from CONNECT on, so that the
 * clients of a broker that was killed have theirs published by the next one. Any thread.
 */
final class Wills {
  private static final String TOPIC = "will-topic";
  private static final String DELAY = "will-delay";

  /** Who has left it; empty if it was somebody who may do everything. */
  private static final String PRINCIPAL = "will-principal";

  private static final long NO_GRACE = -1;

  private static final Set<String> OWN = Set.of(TOPIC, DELAY, PRINCIPAL);

  private final GatewayServices services;
  private final Broker broker;
  private final Table table;
  private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

  Wills(GatewayServices services) {
    this.services = services;
    this.broker = services.broker();
    this.table = broker.table("mqtt/wills");
  }

  /**
   * Those of clients that were there when the broker went.
   *
   * @param grace how long they have to come back at least, whatever becomes of their sessions
   */
  void recover(Duration grace) {
    table
        .entries()
        .forEach((clientId, will) -> {
          long delay = Long.parseLong(will.headers().get(DELAY).orElse("0"));
          if (grace.isZero()) {
            publishLater(clientId, delay);
          } else {
            wait(new Waiting(clientId, Math.max(0, delay - grace.toSeconds())), grace);
          }
        });
  }

  /**
   * A client that has a will is there.
   *
   * @throws BlipException.QueueFull if there is no memory for it
   */
  void put(Session session, ClientPacket.Publish will, Principal principal) {
    String owner = principal.permissions() == Permissions.ALL ? "" : principal.name();
    Message message =
        MessageMapping.message(will, session.pseudonym, 0).toBuilder()
            .header(TOPIC, will.topic())
            .header(DELAY, Long.toString(delay(session, will)))
            .header(PRINCIPAL, owner)
            .build();
    // What waits is the will that this one replaces.
    stopWaiting(session.clientId);
    synchronized (table) {
      table.put(session.clientId, message, Table.NOBODY);
    }
  }

  /** A will is a message like any other now; the client may have another one by then. */
  private void published(String clientId, Message will) {
    synchronized (table) {
      if (table.get(clientId) == will) {
        table.remove(clientId, Table.NOBODY);
      }
    }
  }

  /**
   * Whether a will is accepted with its connection and never published. A mosquitto that bridges in
   * always has one below {@code $SYS/}, where only the broker publishes.
   */
  static boolean isDropped(ClientPacket.Will will) {
    return will.message().topic().startsWith(SystemTopics.PREFIX);
  }

  /** For how many seconds a will waits: until its session ends at the latest [MQTT-3.1.2-8]. */
  static long delay(Session session, ClientPacket.Publish will) {
    return Math.clamp(will.properties().willDelaySeconds(), 0, session.expirySeconds);
  }

  /** It has said good-bye [MQTT-3.1.2-10], or is back in time [MQTT-3.1.3-9]. */
  void remove(String clientId) {
    stopWaiting(clientId);
    table.remove(clientId, Table.NOBODY);
  }

  private void stopWaiting(String clientId) {
    Waiting delayed = waiting.remove(clientId);
    if (delayed != null) {
      broker.cancel(delayed);
    }
  }

  /** It has a new session: it was not gone, if it has come back from a broker that was. */
  void sessionBegun(String clientId) {
    Waiting delayed = waiting.get(clientId);
    if (delayed != null && delayed.isGrace()) {
      remove(clientId);
    }
  }

  /** Its session has ended: there is nothing to wait for any more [MQTT-3.1.2-8]. */
  void sessionEnded(String clientId) {
    Waiting delayed = waiting.get(clientId);
    if (delayed != null && delayed.isGrace()) {
      delayed.thenSeconds = 0;
    } else if (delayed != null && broker.cancel(delayed)) {
      delayed.fire();
    }
  }

  /** It is gone without a word. */
  void publishLater(String clientId, long delaySeconds) {
    if (delaySeconds <= 0) {
      publish(clientId);
      return;
    }
    wait(new Waiting(clientId, NO_GRACE), Duration.ofSeconds(delaySeconds));
  }

  private void wait(Waiting delayed, Duration delay) {
    waiting.put(delayed.clientId, delayed);
    broker.schedule(delayed, delay);
  }

  private void publish(String clientId) {
    Message will = table.get(clientId);
    if (will == null) {
      return;
    }
    String topic = will.headers().get(TOPIC).orElse("");
    var headers = io.blipmq.api.Headers.empty();
    for (var header : will.headers()) {
      if (!OWN.contains(header.name())) {
        headers = headers.with(header.name(), header.value());
      }
    }
    Message message = will.toBuilder().headers(headers).createdMillis(0).build();
    PublishListener listener = new Published(clientId, topic, will);
    try {
      access(clientId, will).publish(topic);
      var target = broker.topic(topic);
      if (MessageMapping.retain(message)) {
        listener = broker.retained().retain(topic, message, listener);
      }
      target.publish(Publication.of(List.of(message)), listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
      if (e.code() != ErrorCode.SHUTTING_DOWN) {
        published(clientId, will);
      }
    }
  }

  /** What who has left it may do now: after a restart that may be less than it was. */
  private Access access(String clientId, Message will) {
    String name = will.headers().get(PRINCIPAL).orElse("");
    return services.access(
        name.isEmpty()
            ? Principal.ANYONE
            : services
                .authenticator()
                .named(name, clientId)
                .orElse(new Principal(name, Permissions.NONE)));
  }

  /** Forgets a will once it is a message like any other; keeps it for the next start if not. */
  private final class Published implements PublishListener {
    private final String clientId;
    private final String topic;
    private final Message will;

    Published(String clientId, String topic, Message will) {
      this.clientId = clientId;
      this.topic = topic;
      this.will = will;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      Wills.this.published(clientId, will);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      if (code != ErrorCode.SHUTTING_DOWN) {
        services.stats().incidents().log(DetailEvent.WILL_REFUSED, clientId, topic, message);
        services
            .stats()
            .incidents()
            .dropped(Cause.of(code), clientId, "its will on " + topic + ": " + message);
      }
    }
  }

  private final class Waiting extends Timeout {
    private final String clientId;

    /** How much longer than its grace the will waits; {@link #NO_GRACE} if it has none. */
    private volatile long thenSeconds;

    Waiting(String clientId, long thenSeconds) {
      this.clientId = clientId;
      this.thenSeconds = thenSeconds;
    }

    boolean isGrace() {
      return thenSeconds != NO_GRACE;
    }

    @Override
    protected void fire() {
      if (waiting.remove(clientId, this)) {
        publishLater(clientId, thenSeconds);
      }
    }
  }
}
