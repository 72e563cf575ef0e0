package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.PublishAnswers;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.MalformedFrameException;
import io.blipmq.wire.PollFrame;
import io.blipmq.wire.PollFrameCodec;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** A session of protocol version 1, exactly as specified. On the connection's event loop. */
final class PollSession implements FrameSession {
  private static final int MAX_QOS = QoS.AT_LEAST_ONCE.level();

  private final StreamConnection connection;
  private final GatewayServices services;
  private final OutboundBuffer outbound;
  private final PublishAnswers answers;
  private final Map<Long, PollSubscription> subscriptions = new HashMap<>();
  private long lastSubscription;

  PollSession(StreamConnection connection) {
    this.connection = connection;
    this.services = connection.services();
    this.outbound = connection.outbound();
    this.answers = connection.answers();
    connection.client().countSubscriptions(subscriptions::size);
  }

  @Override
  public void frame(int type, long correlationId, ByteBuf payload) {
    if (type == FrameDescriptor.POLL_PUBLISH) {
      try {
        publish(correlationId, payload);
      } catch (BlipException | MalformedFrameException e) {
        // The NACKs of earlier publishes come first.
        answers.flush();
        throw e;
      }
      return;
    }
    answers.flush();
    switch (type) {
      case FrameDescriptor.POLL_SUBSCRIBE -> subscribe(correlationId, payload);
      case FrameDescriptor.POLL_ACK -> ack(correlationId, payload);
      case FrameDescriptor.POLL -> poll(correlationId, payload);
      case FrameDescriptor.PING ->
          ServerFrameEncoder.encode(outbound.buffer(), correlationId, new ClientFrame.Pong());
      case FrameDescriptor.PONG, FrameDescriptor.NACK -> {}
      default -> throw FrameConnection.unknown(type);
    }
  }

  // ---- publishing

  @Override
  public void framesRead() {
    answers.flush();
  }

  private void publish(long correlationId, ByteBuf payload) {
    int bytes = payload.readableBytes();
    PollFrame.Publish frame = read(payload, PollFrameCodec::readPublish, "PUBLISH");
    checkTopicAndQos(frame.topic(), frame.qos());
    Message message = frame.message();
    int limit = services.limits().maxMessageBytes();
    if (message.size() > limit) {
      throw new BlipException.TooLarge(
          "payload too large: " + message.size() + " bytes, limit " + limit);
    }
    BrokerTopic topic = connection.published().topic(frame.topic(), connection.access());
    Message sent = topic.label(frame.topic(), connection.access().sent(message));
    answers.batch(topic, sent, new Answer(correlationId, bytes));
  }

  /** Writes a NACK if the publish failed, and nothing otherwise. */
  private final class Answer extends PublishAnswers.Answer {
    private final long correlationId;

    Answer(long correlationId, int bytes) {
      super(answers, bytes, true);
      this.correlationId = correlationId;
    }

    @Override
    protected void write() {
      ErrorCode refusal = refusal();
      if (refusal == ErrorCode.STORAGE_FAILED || refusal == ErrorCode.STORAGE_FULL) {
        Nacks.write(
            outbound, correlationId, Nacks.STORAGE_FAILED, "durable publish failed: " + text());
      } else if (refusal != null) {
        Nacks.write(outbound, correlationId, refusal.number(), text());
      }
    }
  }

  // ---- subscribing

  private void subscribe(long correlationId, ByteBuf payload) {
    PollFrame.Subscribe frame = read(payload, PollFrameCodec::readSubscribe, "SUBSCRIBE");
    checkTopicAndQos(frame.topic(), frame.qos());
    services.refuseIfFull(subscriptions.size());
    TopicName.check(frame.topic());
    SubscribeOptions options = SubscribeOptions.unnamed().withQos(QoS.of(frame.qos()));
    ConsumerState consumer = connection.checkedBroker().subscribe(frame.topic(), options, () -> {});
    consumer.peer(outbound::peer);
    long id = ++lastSubscription;
    subscriptions.put(id, new PollSubscription(consumer, outbound));
    PollFrameCodec.ack(outbound.buffer(), correlationId, id);
  }

  private void poll(long correlationId, ByteBuf payload) {
    long id = read(payload, PollFrameCodec::readPoll, "POLL").subscription();
    checkSubscription(id);
    PollSubscription subscription = subscriptions.get(id);
    if (subscription != null
        && !connection.scheduler().isDraining()
        && !subscription.poll(correlationId)
        && !answers.isEmpty()) {
      answers.add(new PollAgain(correlationId, subscription));
    }
  }

  /**
   * Polls again after the earlier publishes are answered, since they may hold the wanted message.
   */
  private final class PollAgain extends PublishAnswers.Answer {
    private static final int MEMORY_BYTES = 64;

    private final long correlationId;
    private final PollSubscription subscription;

    PollAgain(long correlationId, PollSubscription subscription) {
      super(answers, MEMORY_BYTES, true);
      this.correlationId = correlationId;
      this.subscription = subscription;
    }

    @Override
    protected void write() {
      subscription.poll(correlationId);
    }
  }

  private void ack(long deliveryTag, ByteBuf payload) {
    long id = read(payload, PollFrameCodec::readAck, "ACK").subscription();
    checkSubscription(id);
    PollSubscription subscription = subscriptions.get(id);
    if (subscription == null || !subscription.accept(deliveryTag)) {
      Nacks.write(outbound, deliveryTag, Nacks.NOT_FOUND, "unknown subscription or delivery tag");
    }
  }

  // ---- checks

  private static <T> T read(ByteBuf payload, Function<ByteBuf, T> reader, String frame) {
    try {
      return reader.apply(payload);
    } catch (MalformedFrameException e) {
      throw MalformedFrameException.payload("invalid " + frame + " payload");
    }
  }

  private static void checkTopicAndQos(String topic, int qos) {
    if (topic.isEmpty()) {
      throw MalformedFrameException.payload("empty topic");
    }
    if (qos > MAX_QOS) {
      throw MalformedFrameException.payload("invalid QoS value");
    }
  }

  private static void checkSubscription(long id) {
    if (id == 0) {
      throw MalformedFrameException.payload("subscription_id must be non-zero");
    }
  }

  // ---- the connection

  @Override
  public boolean isFlushed() {
    return subscriptions.values().stream().noneMatch(one -> one.consumer().hasLastMessages());
  }

  @Override
  public void closed() {
    subscriptions.values().forEach(s -> services.broker().unsubscribe(s.consumer()));
    subscriptions.clear();
  }
}
