package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.DetailEvent;
import io.blipmq.gateway.connection.GatheredMessages;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.PublishAnswers;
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
 * What a client publishes, and the answers in its order [MQTT-4.6.0-2], [MQTT-4.6.0-3]. On the
 * connection's event loop.
 *
 * <p>QoS 2: the packet identifier is noted with a number before the message is published with that
 * number, and forgotten at PUBREL; what comes again in between, from another connection or to
 * another broker on the same journal too, has the same number, and the engine stores it once.
 */
final class PublishFlow {
  /** Publishes of QoS 1 and 2 that a client may have under way; the engine tells 256 apart. */
  static final int RECEIVE_MAXIMUM = 200;

  /** Topic aliases of a client. */
  static final int TOPIC_ALIAS_MAXIMUM = 10;

  private final Peer peer;
  private final Session session;
  private final PublishAnswers answers;
  private final long producer = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  private @Nullable String @Nullable [] aliases;

  private final GatheredMessages gathered = new GatheredMessages(this::publishLater);

  /** When the packets that are being read came; 0 until somebody asks. */
  private long readMillis;

  /** Of the packets that are being read. */
  private long payloadBytes;

  private long lastSequence;

  /** QoS 1 that has no PUBACK yet. */
  private int unconfirmed;

  /** QoS 2 that came on this connection and has no PUBCOMP yet: what there was before is not. */
  private int received;

  PublishFlow(Peer peer, Session session) {
    this.peer = peer;
    this.session = session;
    this.answers = peer.connection().answers();
  }

  void publish(ClientPacket.Publish publish) {
    String topic = topic(publish);
    int qos = publish.qos();
    payloadBytes += publish.payload().length;
    if (qos > 0 && peer.five() && unconfirmed + received >= RECEIVE_MAXIMUM) {
      Session.Incoming known = qos == 2 ? session.incoming.get(publish.packetId()) : null;
      if (known == null || known.receiver != producer) {
        // [MQTT-3.3.4-7]
        throw MalformedPacketException.of(
            ReasonCode.RECEIVE_MAXIMUM_EXCEEDED,
            "more than " + RECEIVE_MAXIMUM + " publishes without an acknowledgement");
      }
    }
    if (qos == 2) {
      publishOnce(publish, topic);
    } else {
      unconfirmed += qos;
      handOver(publish, topic, null);
    }
  }

  /** [MQTT-4.3.3-10]: what comes again is answered again and not published again. */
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

  /** Whether this connection waits for the engine; one that is gone waits for nothing. */
  private boolean isUnderWay(Session.Incoming one) {
    return one.underWay && one.receiver == producer;
  }

  /** What comes again is answered again, once the engine has answered; but not without end. */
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
      BrokerTopic target = peer.connection().published().topic(topic, peer.access());
      // A retained one may meet a subscription that there is not yet.
      boolean noLocal = publish.retain() || session.subscriptions.anyNoLocal();
      Message message =
          MessageMapping.message(publish, noLocal ? session.pseudonym : null, readMillis());
      Partition partition = target.partition(message, Routing.byKey());
      if (publish.qos() == 0 && !publish.retain()) {
        gathered.add(partition, message);
        return;
      }
      publishGathered();
      Answer answer = new Answer(publish, topic, !target.isSubscribed());
      if (incoming != null) {
        peer.hub().store().put(session, publish.packetId(), incoming);
      }
      boolean kept = publish.retain() && peer.services().broker().sizeLimit().allows(message);
      PublishListener listener =
          kept ? peer.services().broker().retained().retain(topic, message, answer) : answer;
      answers.publish(partition, publication(message, incoming), answer, listener);
    } catch (BlipException e) {
      answers.refuse(new Answer(publish, topic, false), e);
    }
  }

  /** One look at the clock is enough for all that came together. */
  private long readMillis() {
    if (readMillis == 0) {
      readMillis = peer.services().broker().clock().millis();
    }
    return readMillis;
  }

  /** All packets that have come are read. */
  void packetsRead() {
    readMillis = 0;
    publishGathered();
    peer.hub().systemTopics().countReceived(payloadBytes);
    payloadBytes = 0;
  }

  /** Publishes what has been gathered: before anything else happens, and when all is read. */
  void publishGathered() {
    gathered.publish();
  }

  private void publishLater(Partition partition, Message message) {
    int bytes = message.size() + partition.topic().name().length();
    Answer answer = new Answer(0, 0, bytes, false);
    answers.publish(partition, publication(message, null), answer, answer);
  }

  private Publication publication(Message message, Session.@Nullable Incoming incoming) {
    return new Publication(
        List.of(message),
        Durability.MEMORY,
        Publication.DEADLINE_NANOS,
        incoming == null || !session.lasting ? 0 : incoming.producer,
        incoming == null ? 0 : incoming.sequence,
        Routing.byKey());
  }

  /** [MQTT-3.3.2-8] to [MQTT-3.3.2-12]. */
  private String topic(ClientPacket.Publish publish) {
    int alias = publish.properties().topicAlias();
    if (alias == Properties.ABSENT) {
      return publish.topic();
    }
    if (alias > TOPIC_ALIAS_MAXIMUM) {
      throw MalformedPacketException.of(
          ReasonCode.TOPIC_ALIAS_INVALID,
          "topic alias " + alias + "; this server accepts at most " + TOPIC_ALIAS_MAXIMUM);
    }
    @Nullable String[] known = aliases;
    if (known == null) {
      known = new @Nullable String[TOPIC_ALIAS_MAXIMUM];
      aliases = known;
    }
    if (!publish.topic().isEmpty()) {
      known[alias - 1] = publish.topic();
      return publish.topic();
    }
    String topic = known[alias - 1];
    if (topic == null) {
      throw MalformedPacketException.protocolError("topic alias " + alias + " is not defined");
    }
    return topic;
  }

  /** Writes the answers whose turn has come. */
  void writeAnswers() {
    answers.write();
  }

  /** PUBACK or PUBREC; none at QoS 0, which has an answer only where it can't be taken at once. */
  private final class Answer extends PublishAnswers.Answer {
    private static final int MEMORY_BYTES = 64;

    private final int packetId;
    private final int qos;

    /** Whether nobody has subscribed to the topic. */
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
      unconfirmed -= qos == 1 ? 1 : 0;
      ErrorCode refusal = refusal();
      Session.Incoming incoming = qos == 2 ? session.incoming.get(packetId) : null;
      if (incoming != null) {
        incoming.underWay = false;
        incoming.confirmed = refusal == null;
      }
      if (qos == 0) {
        if (refusal != null) {
          peer.services().stats().countRefusedUnanswered();
          peer.services()
              .stats()
              .incidents()
              .log(DetailEvent.PUBLISH_REFUSED, session.clientId, text());
        }
        return;
      }
      int accepted = unheard ? ReasonCode.NO_MATCHING_SUBSCRIBERS : ReasonCode.SUCCESS;
      int reason = refusal == null ? accepted : Reasons.ofPublish(refusal);
      if (refusal != null && !peer.five() && refusal != ErrorCode.NOT_PERMITTED) {
        // It can't be told; sent again on another connection, it may be taken [MQTT-3.3.5-2].
        peer.connection().fail(reason, BlipException.of(refusal, text()));
        return;
      }
      if (refusal != null && incoming != null && peer.five()) {
        session.incoming.remove(packetId);
        forget(incoming);
        peer.hub().store().removeIncoming(session, packetId, io.blipmq.core.table.Table.NOBODY);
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

  /** PUBRELs of a client that has not waited for PUBREC. */
  private void releaseWhatCameEarly(Session.Incoming incoming, int packetId) {
    int releases = incoming.releases;
    incoming.repeats = 0;
    incoming.releases = 0;
    for (int i = 0; i < releases; i++) {
      release(packetId);
    }
  }

  /** [MQTT-4.3.3-11]: from here on the packet identifier stands for something new. */
  void release(int packetId) {
    Session.Incoming incoming = session.incoming.get(packetId);
    if (incoming == null) {
      complete(packetId, ReasonCode.PACKET_IDENTIFIER_NOT_FOUND);
      return;
    }
    if (isUnderWay(incoming)) {
      incoming.releases = oneMore(incoming.releases);
      return;
    }
    session.incoming.remove(packetId);
    forget(incoming);
    peer.hub().store().removeIncoming(session, packetId, new Released(packetId));
  }

  private void complete(int packetId, int reason) {
    PacketEncoder.ack(
        peer.outbound().buffer(), peer.version(), PacketDescriptor.PUBCOMP, packetId, reason, "");
  }

  /** Answers PUBREL once a restart could not bring the packet identifier back. */
  private final class Released extends Mailbox.Letter implements MessageLog.AppendListener {
    private final int packetId;

    Released(int packetId) {
      this.packetId = packetId;
    }

    @Override
    public void appended(Durability durability) {
      if (session.lasting) {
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
      complete(packetId, ReasonCode.SUCCESS);
    }
  }
}
