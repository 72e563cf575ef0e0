package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.internal.WildcardHint;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import io.blipmq.gateway.mqtt.packet.TopicSyntax;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles SUBSCRIBE and UNSUBSCRIBE. For a persistent session, the answer waits until the journal
 * has the change. Used on the connection's event loop.
 */
final class SubscribeFlow {
  /** The largest size of a SUBACK or UNSUBACK, not counting its codes. */
  private static final int MAX_AROUND_CODES = 8;

  private final Peer peer;
  private final Session session;
  private final DeliveryFlow deliveries;

  SubscribeFlow(Peer peer, Session session, DeliveryFlow deliveries) {
    this.peer = peer;
    this.session = session;
    this.deliveries = deliveries;
  }

  void subscribe(ClientPacket.Subscribe packet) {
    if (peer.services().goingDown().get()) {
      // It stays unanswered, as in a crash, because clients take a refusal as final.
      return;
    }
    checkAnswer(packet.filters().size());
    Reply reply = new Reply(PacketDescriptor.SUBACK, packet.packetId(), packet.filters().size());
    for (ClientPacket.Filter filter : packet.filters()) {
      int code;
      try {
        code = grant(new GrantedSubscription(options(filter), packet.identifier()), reply);
      } catch (BlipException e) {
        report(e, "a subscription to " + filter.filter());
        reply.stored();
        code = refusal(e, filter.qos());
      }
      reply.codes.add(code);
    }
  }

  /** Applies the options that a bridge's protocol level implies: No Local, Retain As Published. */
  private ClientPacket.Filter options(ClientPacket.Filter asked) {
    if (peer.access().principal().holdsToken()) {
      // A token settles nothing, so it gets QoS 0.
      return new ClientPacket.Filter(
          asked.filter(), 0, asked.noLocal(), asked.retainAsPublished(), asked.retainHandling());
    }
    return peer.terms().bridge() && !TopicSyntax.isShared(asked.filter())
        ? new ClientPacket.Filter(asked.filter(), asked.qos(), true, true, 0)
        : asked;
  }

  /**
   * Returns the SUBACK code for a refused subscription. MQTT 3.1 has none: a forbidden subscription
   * appears to be granted, and any other refusal closes the connection, so that the client retries.
   */
  private int refusal(BlipException error, int qos) {
    int reason = Reasons.ofSubscribe(error.code());
    if (peer.five()) {
      return reason;
    }
    if (peer.version() == PacketDescriptor.VERSION_3_1_1) {
      return ReasonCode.OLD_FAILURE;
    }
    if (reason != ReasonCode.NOT_AUTHORIZED) {
      peer.connection().fail(reason, error);
    }
    return qos;
  }

  private void report(BlipException error, String what) {
    peer.client().refused(Cause.of(error.code()), what + ": " + error.getMessage());
  }

  private int grant(GrantedSubscription granted, Reply reply) {
    if (granted.shared()) {
      peer.access().refuseToken("join a group");
      peer.access().subscribe(granted.pattern());
      peer.access().group(granted.group());
    } else {
      peer.access().subscribeFiltered(granted.pattern());
    }
    String filter = granted.filter();
    GrantedSubscription before = session.subscriptions.get(filter);
    boolean isNew = before == null;
    if (isNew) {
      peer.services().refuseIfFull(session.subscriptions.size());
    }
    if (isNew) {
      deliveries.add(granted);
      peer.hub().systemTopics().listen(granted);
      peer.services().broker().mistakes().checkWildcards(granted.pattern(), WildcardHint.TOPIC);
    }
    session.subscriptions.put(granted);
    deliveries.changed(granted, before);
    peer.hub().store().put(session, granted, reply);
    int handling = granted.options().retainHandling();
    if (!granted.shared() && (handling == 0 || (handling == 1 && isNew))) {
      deliveries.retained().announce(granted).ifPresent(reply.walks::add);
    }
    return granted.options().qos();
  }

  /** The answer has a code for each filter, and must not be too large [MQTT-3.1.2-24]. */
  private void checkAnswer(int filters) {
    long bytes = MAX_AROUND_CODES + (long) filters;
    if (bytes > peer.terms().maximumPacketSize()) {
      throw MalformedPacketException.of(
          ReasonCode.PACKET_TOO_LARGE,
          ("the response to %d topic filters needs up to %d bytes; this client accepts at"
                  + " most %d")
              .formatted(filters, bytes, peer.terms().maximumPacketSize()));
    }
  }

  void unsubscribe(ClientPacket.Unsubscribe packet) {
    checkAnswer(packet.filters().size());
    Reply reply = new Reply(PacketDescriptor.UNSUBACK, packet.packetId(), packet.filters().size());
    for (String filter : packet.filters()) {
      GrantedSubscription granted = session.subscriptions.remove(filter);
      if (granted == null) {
        reply.codes.add(ReasonCode.NO_SUBSCRIPTION_EXISTED);
        peer.hub().store().remove(session, filter, reply);
        continue;
      }
      deliveries.remove(granted);
      peer.hub().systemTopics().forget(granted);
      if (granted.shared()) {
        peer.hub().shares().leave(session, granted);
      }
      reply.codes.add(ReasonCode.SUCCESS);
      peer.hub().store().remove(session, filter, reply);
    }
  }

  /**
   * Writes SUBACK or UNSUBACK once all changes are stored. Its listener methods run on any thread.
   */
  private final class Reply extends Mailbox.Letter implements MessageLog.AppendListener {
    private final int type;
    private final int packetId;
    final List<Integer> codes = new ArrayList<>(2);
    final List<RetainedWalk> walks = new ArrayList<>(0);
    private final java.util.concurrent.atomic.AtomicInteger missing;
    private volatile @Nullable BlipException failure;

    Reply(int type, int packetId, int filters) {
      this.type = type;
      this.packetId = packetId;
      this.missing = new java.util.concurrent.atomic.AtomicInteger(filters);
    }

    @Override
    public void appended(Durability durability) {
      stored();
    }

    @Override
    public void failed(BlipException reason) {
      failure = reason;
      stored();
    }

    void stored() {
      if (missing.decrementAndGet() == 0) {
        peer.mailbox().post(this);
      }
    }

    @Override
    protected void read() {
      BlipException error = failure;
      if (error != null) {
        report(error, "a change of subscriptions");
        codes.replaceAll(code -> refusal(error, code));
      }
      PacketEncoder.codes(peer.outbound().buffer(), peer.version(), type, packetId, codes);
      deliveries.retained().begin(walks);
    }
  }
}
