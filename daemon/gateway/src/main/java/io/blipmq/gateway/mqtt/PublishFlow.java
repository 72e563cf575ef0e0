package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.PublishAnswers;
import io.blipmq.gateway.connection.PublishedTopics;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.blipmq.gateway.mqtt.packet.Properties;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Handles a client's publishes, and answers them in order [MQTT-4.6.0-2], [MQTT-4.6.0-3]. Used on
 * the connection's event loop.
 *
 * <p>At QoS 2, the packet identifier is noted with a sequence number before the message is
 * published with that number, and is forgotten at PUBREL. A repeat in between gets the same number,
 * even on another connection or after a restart, so the engine stores the message once.
 */
final class PublishFlow {
  /**
   * The most QoS 1 and 2 publishes that a client may have in progress. The engine can track 256.
   * Some clients ignore the limit, so only open QoS 2 exchanges end the connection; a burst at QoS
   * 1 is slowed down instead.
   */
  static final int RECEIVE_MAXIMUM = 200;

  private final Peer peer;
  private final Session session;
  private final PublishAnswers answers;
  private final long producer = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  private @Nullable String @Nullable [] aliases;

  /** When the current read arrived; 0 until it is first needed. */
  private long readMillis;

  /** The payload bytes of the current read. */
  private long payloadBytes;

  private long lastSequence;

  /** The number of QoS 2 publishes without a PUBCOMP, not counting those of earlier connections. */
  private int received;

  PublishFlow(Peer peer, Session session) {
    this.peer = peer;
    this.session = session;
    this.answers = peer.connection().answers();
    answers.lateAnswers(
        (topic, message) -> new Answer(0, 0, message.size() + topic.length(), false));
  }

  void publish(ClientPacket.Publish publish) {
    String topic = topic(publish);
    int qos = publish.qos();
    payloadBytes += publish.payload().length;
    if (qos > 0 && peer.five() && received >= RECEIVE_MAXIMUM) {
      Session.Incoming known = qos == 2 ? session.incoming.get(publish.packetId()) : null;
      if (known == null || known.receiver != producer) {
        // [MQTT-3.3.4-7]
        throw MalformedPacketException.of(
            ReasonCode.RECEIVE_MAXIMUM_EXCEEDED,
            RECEIVE_MAXIMUM
                + " QoS 2 publishes are not complete; wait for PUBCOMP before the next");
      }
    }
    if (qos == 2) {
      publishOnce(publish, topic);
    } else {
      handOver(publish, topic, null);
    }
  }

  /** Publishes at QoS 2. A repeat is answered again, but not published again [MQTT-4.3.3-10]. */
  private void publishOnce(ClientPacket.Publish publish, String topic) {
    Session.Incoming known = session.incoming.get(publish.packetId());
    if (known != null && isUnderWay(known)) {
      known.repeats = oneMore(known.repeats);
      return;
    }
    if (known != null && known.confirmed) {
      receive(known);
      answers.add(new Answer(publish, topic, false));
      return;
    }
    Session.Incoming one = known;
    if (one == null) {
      lastSequence += Publication.isWhole(lastSequence + 1) ? 2 : 1;
      one = new Session.Incoming(producer, lastSequence);
      session.incoming.put(publish.packetId(), one);
    }
    one.underWay = true;
    receive(one);
    handOver(publish, topic, one);
  }

  /** Returns whether this connection, and not an earlier one, awaits the engine's answer. */
  private boolean isUnderWay(Session.Incoming one) {
    return one.underWay && one.receiver == producer;
  }

  /**
   * Counts a repeat that will be answered when the engine has answered. Their number is limited.
   */
  private static int oneMore(int count) {
    if (count == RECEIVE_MAXIMUM) {
      throw MalformedPacketException.of(
          ReasonCode.RECEIVE_MAXIMUM_EXCEEDED,
          "the same packet identifier was sent "
              + count
              + " times without waiting for the acknowledgement");
    }
    return count + 1;
  }

  private void receive(Session.Incoming one) {
    if (one.receiver != producer) {
      one.receiver = producer;
      received++;
    }
  }

  private void forget(Session.Incoming one) {
    received -= one.receiver == producer ? 1 : 0;
  }

  private void handOver(
      ClientPacket.Publish publish, String topic, Session.@Nullable Incoming incoming) {
    try {
      boolean unanswered = publish.qos() == 0 && !publish.retain();
      PublishedTopics topics = peer.connection().published();
      BrokerTopic target =
          unanswered
              ? topics.unlessLightEvenInShutdown(topic, peer.access())
              : topics.topicEvenInShutdown(topic, peer.access());
      // A retained message may later match a No Local subscription that does not exist yet.
      boolean noLocal = publish.retain() || session.subscriptions.anyNoLocal();
      Message sent =
          peer.access()
              .sent(
                  MessageMapping.message(
                      publish, noLocal ? session.pseudonym : null, readMillis()));
      if (target == null) {
        answers.batchLight(topics.checked(peer.access()), topic, sent);
        return;
      }
      Message message = target.label(topic, sent);
      Answer answer = unanswered ? null : new Answer(publish, topic, !target.isSubscribed());
      if (answer == null || (incoming == null && !publish.retain())) {
        answers.batch(target, message, answer);
        return;
      }
      if (incoming == null) {
        answers.batchRetained(target, message, answer);
        return;
      }
      answers.flush();
      peer.hub().store().put(session, publish.packetId(), incoming);
      Publication publication = publication(message, incoming).withRetains(publish.retain());
      answers.publish(target, publication, answer, answer);
    } catch (BlipException e) {
      answers.refuse(new Answer(publish, topic, false), e);
    }
  }

  /** Returns the arrival time. The clock is read once for all packets of a read. */
  private long readMillis() {
    if (readMillis == 0) {
      readMillis = peer.services().broker().clock().millis();
    }
    return readMillis;
  }

  /** Called after the last packet of a read. */
  void packetsRead() {
    readMillis = 0;
    publishGathered();
    peer.hub().systemTopics().countReceived(payloadBytes);
    payloadBytes = 0;
  }

  /** Publishes the batched messages. Call it before any other action, and after each read. */
  void publishGathered() {
    answers.flush();
  }

  private Publication publication(Message message, Session.Incoming incoming) {
    return new Publication(
        List.of(message),
        Durability.MEMORY,
        Publication.DEADLINE_NANOS,
        session.persistent ? incoming.producer : 0,
        incoming.sequence,
        Routing.byKey());
  }

  /** Resolves or registers the topic alias; see [MQTT-3.3.2-8] to [MQTT-3.3.2-12]. */
  private String topic(ClientPacket.Publish publish) {
    int alias = publish.properties().topicAlias();
    if (alias == Properties.ABSENT) {
      return publish.topic();
    }
    int max = peer.hub().config().maxTopicAliases();
    if (alias > max) {
      peer.services().stats().countUnknownAlias();
      throw MalformedPacketException.of(
          ReasonCode.TOPIC_ALIAS_INVALID,
          "topic alias " + alias + "; this server accepts at most " + max);
    }
    @Nullable String[] known = aliases;
    if (known == null) {
      known = new @Nullable String[max];
      aliases = known;
    }
    if (!publish.topic().isEmpty()) {
      known[alias - 1] = publish.topic();
      return publish.topic();
    }
    String topic = known[alias - 1];
    if (topic == null) {
      peer.services().stats().countUnknownAlias();
      throw MalformedPacketException.protocolError("topic alias " + alias + " is not defined");
    }
    return topic;
  }

  /** Writes the answers that are ready and next in order. */
  void writeAnswers() {
    answers.write();
  }

  /** Writes PUBACK or PUBREC. At QoS 0 it writes nothing, and is used only if the publish waits. */
  private final class Answer extends PublishAnswers.Answer {
    private static final int MEMORY_BYTES = 64;

    private final int packetId;
    private final int qos;

    /** Whether the topic has no subscribers. */
    private final boolean unheard;

    Answer(ClientPacket.Publish publish, String topic, boolean unheard) {
      this(publish.qos(), publish.packetId(), publish.payload().length + topic.length(), unheard);
    }

    Answer(int qos, int packetId, int bytes, boolean unheard) {
      super(answers, bytes + MEMORY_BYTES, true);
      this.packetId = packetId;
      this.qos = qos;
      this.unheard = unheard;
    }

    @Override
    protected boolean tellsClient() {
      return qos > 0 && (peer.five() || refusal() != ErrorCode.NOT_PERMITTED);
    }

    @Override
    protected void write() {
      ErrorCode refusal = refusal();
      Session.Incoming incoming = qos == 2 ? session.incoming.get(packetId) : null;
      if (incoming != null) {
        incoming.underWay = false;
        incoming.confirmed = refusal == null;
      }
      if (qos == 0) {
        if (refusal != null) {
          peer.services().stats().countRefusedUnanswered();
        }
        return;
      }
      if (refusal == ErrorCode.SHUTTING_DOWN || refusal == ErrorCode.NOT_LEADER) {
        // A refusal would forbid the client to resend the message [MQTT-4.4.0-2].
        answers.stop();
        peer.connection().fail(ReasonCode.SERVER_SHUTTING_DOWN, BlipException.of(refusal, text()));
        return;
      }
      int accepted = unheard ? ReasonCode.NO_MATCHING_SUBSCRIBERS : ReasonCode.SUCCESS;
      int reason = refusal == null ? accepted : Reasons.ofPublish(refusal);
      if (refusal != null && !peer.five() && refusal != ErrorCode.NOT_PERMITTED) {
        // MQTT 3.1.1 has no refusal. After a disconnect, the client resends the message
        // [MQTT-3.3.5-2].
        answers.stop();
        peer.connection().fail(reason, BlipException.of(refusal, text()));
        return;
      }
      if (refusal != null && incoming != null && peer.five()) {
        session.incoming.remove(packetId);
        forget(incoming);
        peer.hub()
            .store()
            .removeIncoming(session, packetId, io.blipmq.core.topic.table.Table.NOBODY);
      }
      int type = qos == 1 ? PacketDescriptor.PUBACK : PacketDescriptor.PUBREC;
      String text = peer.terms().told(text());
      int repeats = incoming == null ? 0 : incoming.repeats;
      for (int i = 0; i <= repeats; i++) {
        PacketEncoder.ack(peer.outbound().buffer(), peer.version(), type, packetId, reason, text);
      }
      if (incoming != null) {
        releaseWhatCameEarly(incoming, packetId);
      }
    }
  }

  /** Answers the PUBRELs that a client sent before it got PUBREC. */
  private void releaseWhatCameEarly(Session.Incoming incoming, int packetId) {
    int releases = incoming.releases;
    incoming.repeats = 0;
    incoming.releases = 0;
    for (int i = 0; i < releases; i++) {
      release(packetId);
    }
  }

  /** Handles PUBREL, after which the packet identifier means a new message [MQTT-4.3.3-11]. */
  void release(int packetId) {
    Session.Incoming incoming = session.incoming.get(packetId);
    if (incoming == null) {
      // An earlier PUBREL may have removed it from memory, but not yet from the journal.
      complete(packetId, ReasonCode.PACKET_IDENTIFIER_NOT_FOUND);
      return;
    }
    if (isUnderWay(incoming)) {
      incoming.releases = oneMore(incoming.releases);
      return;
    }
    session.incoming.remove(packetId);
    forget(incoming);
    complete(packetId, ReasonCode.SUCCESS);
  }

  private void complete(int packetId, int reason) {
    peer.hub().store().removeIncoming(session, packetId, new Released(packetId, reason));
  }

  /** Answers PUBREL once a restart could not bring the packet identifier back. */
  private final class Released extends Mailbox.Letter implements MessageLog.AppendListener {
    private final int packetId;
    private final int reasonCode;

    Released(int packetId, int reasonCode) {
      this.reasonCode = reasonCode;
      this.packetId = packetId;
    }

    @Override
    public void appended(Durability durability) {
      if (session.persistent) {
        peer.mailbox().post(this);
      } else {
        read();
      }
    }

    @Override
    public void failed(BlipException reason) {
      // Without PUBCOMP the client sends PUBREL again, on another connection.
      peer.executor()
          .execute(() -> peer.connection().fail(Reasons.ofPublish(reason.code()), reason));
    }

    @Override
    protected void read() {
      PacketEncoder.ack(
          peer.outbound().buffer(),
          peer.version(),
          PacketDescriptor.PUBCOMP,
          packetId,
          reasonCode,
          "");
    }
  }
}
