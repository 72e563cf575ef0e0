package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.access.ProtocolState;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.table.Table;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Origin;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.connection.auth.BrokerSecret;
import io.blipmq.gateway.connection.auth.Credential;
import io.blipmq.gateway.connection.auth.Credentials;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Publishes the will of a client that leaves without DISCONNECT. Wills are stored from CONNECT on,
 * so that they are still published after the broker has crashed. A will is discarded if its
 * client's {@link Credential} has ended by then. Any thread.
 */
final class Wills {
  private static final String TOPIC = "will-topic";
  private static final String DELAY = "will-delay";

  /** The header with the client's principal; empty if it may do everything. */
  private static final String PRINCIPAL = "will-principal";

  private static final String CREDENTIAL = ProtocolState.WILL_CREDENTIAL;

  private static final long NO_GRACE = -1;

  /** How long a start waits for slow fingerprints, so that wills precede returning clients. */
  private static final long MAX_CHECK_SECONDS = 5;

  /** How long a will waits for its client's last messages, whose outcome may never come. */
  private static final long MAX_HOLD_SECONDS = 30;

  private static final Set<String> OWN = Set.of(TOPIC, DELAY, PRINCIPAL, CREDENTIAL);

  private final GatewayServices services;
  private final Broker broker;
  private final Table table;
  private final Credentials credentials;
  private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

  /** By client, the wills that are due, and wait for its last messages. */
  private final Map<String, Held> held = new ConcurrentHashMap<>();

  Wills(GatewayServices services) {
    this.services = services;
    this.broker = services.broker();
    this.table = broker.protocolState().table("mqtt/wills");
    this.credentials =
        new Credentials(
            services.authenticator(),
            services.connections().trust(),
            BrokerSecret.of(broker),
            InstantSource.system());
  }

  /** Returns the credential to store with the will of a client that has just logged in. */
  CompletableFuture<Credential> credential(Principal principal, Origin origin) {
    return credentials.of(principal, origin.certificatePath());
  }

  /** A will without a credential depends only on the name of its principal. */
  private CompletableFuture<Boolean> isValid(Message will) {
    String text = will.headers().getOrNull(CREDENTIAL);
    return text == null
        ? CompletableFuture.completedFuture(true)
        : Credential.parse(text)
            .map(credentials::isValid)
            .orElseGet(() -> CompletableFuture.completedFuture(false));
  }

  /**
   * Discards the wills of the users whose passwords a reload has ended, and those of a banned name.
   * Their credentials cannot show that later.
   */
  void review(LoginReview review) {
    table
        .entries()
        .forEach((clientId, will) -> {
          Optional<Principal> user = owner(will).filter(one -> one.isUser() || review.isBan());
          if (user.isPresent() && review.permissions(user.get(), clientId).isEmpty()) {
            if (waiting.containsKey(clientId)) {
              // The end of an open connection is reported by itself.
              publish(clientId, will, false);
            }
            published(clientId, will);
          }
        });
  }

  private static Optional<Principal> owner(Message will) {
    return will.headers()
        .get(CREDENTIAL)
        .flatMap(Credential::parse)
        .map(Credential::name)
        .or(() -> will.headers().get(PRINCIPAL))
        .map(name -> new Principal(name, Permissions.NONE));
  }

  /**
   * Schedules the wills of the clients that were connected when the broker stopped.
   *
   * @param grace the least time that they have to reconnect, even if their sessions end
   */
  void recover(Duration grace) {
    var checks =
        table.entries().values().stream().map(this::isValid).toArray(CompletableFuture<?>[]::new);
    if (grace.isZero()) {
      CompletableFuture.allOf(checks)
          .completeOnTimeout(null, MAX_CHECK_SECONDS, TimeUnit.SECONDS)
          .join();
    }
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
   * Stores the will of a client that has connected.
   *
   * @throws BlipException.QueueFull if there is no memory for it
   */
  void put(Session session, ClientPacket.Publish will, Principal principal, Credential credential) {
    String owner = principal.permissions() == Permissions.ALL ? "" : principal.name();
    Message sent =
        services.access(principal).signed(MessageMapping.message(will, session.pseudonym, 0));
    Message message =
        sent.toBuilder()
            .headers(
                credential.canEnd()
                    ? sent.headers().with(CREDENTIAL, credential.text())
                    : sent.headers().without(CREDENTIAL))
            .header(TOPIC, will.topic())
            .header(DELAY, Long.toString(delay(session, will)))
            .header(PRINCIPAL, owner)
            .build();
    release(session.clientId);
    // Cancels the delayed will that this one replaces.
    stopWaiting(session.clientId);
    synchronized (table) {
      table.put(session.clientId, message, Table.NOBODY);
    }
  }

  /**
   * Removes a will that is published or discarded, unless the client has stored a new one since.
   */
  private void published(String clientId, Message will) {
    synchronized (table) {
      if (table.get(clientId) == will) {
        table.remove(clientId, Table.NOBODY);
      }
    }
  }

  /**
   * Returns whether a will is accepted but never published. A mosquitto bridge always has one under
   * {@code $SYS/}, where only the broker publishes.
   */
  static boolean isDropped(ClientPacket.Will will) {
    return will.message().topic().startsWith(SystemTopics.PREFIX);
  }

  /**
   * Returns a will's delay in seconds, which ends with its session at the latest [MQTT-3.1.2-8].
   */
  static long delay(Session session, ClientPacket.Publish will) {
    return Math.clamp(will.properties().willDelaySeconds(), 0, session.expirySeconds);
  }

  /**
   * Discards a will after DISCONNECT [MQTT-3.1.2-10], or after a timely reconnect [MQTT-3.1.3-9].
   */
  void remove(String clientId) {
    release(clientId);
    stopWaiting(clientId);
    table.remove(clientId, Table.NOBODY);
  }

  private void stopWaiting(String clientId) {
    Waiting delayed = waiting.remove(clientId);
    if (delayed != null) {
      broker.cancel(delayed);
    }
  }

  /** Discards the will of a client that starts a new session within the grace after a failover. */
  void sessionBegun(String clientId) {
    release(clientId);
    Waiting delayed = waiting.get(clientId);
    if (delayed != null && delayed.isGrace()) {
      remove(clientId);
    }
  }

  /** Ends a will's delay, because its session has ended [MQTT-3.1.2-8]. */
  void sessionEnded(String clientId) {
    Waiting delayed = waiting.get(clientId);
    if (delayed != null && delayed.isGrace()) {
      delayed.thenSeconds = 0;
    } else if (delayed != null && broker.cancel(delayed)) {
      delayed.fire();
    }
  }

  /** Publishes a client's will after a delay. */
  void publishLater(String clientId, long delaySeconds) {
    if (delaySeconds <= 0) {
      publish(clientId);
      return;
    }
    wait(new Waiting(clientId, NO_GRACE), Duration.ofSeconds(delaySeconds));
  }

  /**
   * Publishes a will at QoS 0, which would otherwise overtake its client's messages that wait for
   * the journal. If the client returns first, the will is published then.
   */
  void publishAfter(String clientId, CompletableFuture<?> lastMessages) {
    Message will = table.get(clientId);
    if (will == null || lastMessages.isDone()) {
      publish(clientId);
      return;
    }
    var one = new Held(clientId);
    held.put(clientId, one);
    var ignored =
        lastMessages
            .completeOnTimeout(null, MAX_HOLD_SECONDS, TimeUnit.SECONDS)
            .thenRun(() -> broker.schedule(one, Duration.ZERO));
  }

  private void release(String clientId) {
    Held one = held.get(clientId);
    if (one != null) {
      one.fire();
    }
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
    CompletableFuture<Boolean> valid = isValid(will);
    if (valid.isDone()) {
      publish(clientId, will, valid.join());
      return;
    }
    var ignored =
        valid.thenAccept(outcome -> {
          if (table.get(clientId) == will) {
            publish(clientId, will, outcome);
          }
        });
  }

  private void publish(String clientId, Message will, boolean valid) {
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
      services.refuseIfGoingDown();
      if (!valid) {
        throw new BlipException.NotPermitted("its client's key, password or certificate has ended");
      }
      owner(will).ifPresent(services.authenticator().bans()::check);
      var checked = RemoteCaller.detached(services, access(clientId, will));
      var target = checked.topicToPublish(topic);
      target.publish(
          Publication.of(List.of(target.label(topic, message)))
              .withRetains(MessageMapping.retain(message)),
          listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
      if (e.code() != ErrorCode.SHUTTING_DOWN) {
        published(clientId, will);
      }
    }
  }

  /** Returns the current permissions of the will's principal, which a restart may have reduced. */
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

  /** Removes a will once it is stored as a message. A refused will is kept for the next restart. */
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
        services
            .stats()
            .incidents()
            .dropped(Cause.of(code), clientId, "its will on " + topic + ": " + message);
      }
    }
  }

  private final class Held extends Timeout {
    private final String clientId;
    private boolean released;

    Held(String clientId) {
      this.clientId = clientId;
    }

    /** Synchronized, so that a returning client cannot replace the will before it is read. */
    @Override
    protected synchronized void fire() {
      if (!released) {
        released = true;
        publish(clientId);
        held.remove(clientId, this);
      }
    }
  }

  private final class Waiting extends Timeout {
    private final String clientId;

    /** The will's delay after the failover grace period; {@link #NO_GRACE} if it is not in one. */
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
