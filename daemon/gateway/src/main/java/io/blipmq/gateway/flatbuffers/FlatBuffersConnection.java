package io.blipmq.gateway.flatbuffers;

import io.blipmq.api.BlipException;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.WildcardHint;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.LiteralTopic;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.connection.StreamConnection;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** A connection that speaks FlatBuffers. On its event loop. */
final class FlatBuffersConnection extends StreamConnection {
  private static final byte[] SUBSCRIBED = "subscribed".getBytes(StandardCharsets.US_ASCII);

  /** Slow subscribers lose the oldest messages, regardless of the broker's default policy. */
  private static final SubscribeOptions OPTIONS =
      SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).withOverflow(OverflowPolicy.DROP_OLDEST);

  private final BufferSplitter buffers;
  private final Map<String, MessageFeed> feeds = new HashMap<>(2);
  private boolean introduced;

  FlatBuffersConnection(GatewayServices services) {
    super(services, "flatbuffers", 0);
    this.buffers = new BufferSplitter(services.limits().maxMessageBytes());
  }

  @Override
  protected int begunBytes() {
    return buffers.heldBytes();
  }

  @Override
  protected void take(ByteBuf in) throws ProtocolViolation {
    try {
      byte[] buffer = buffers.next(in);
      if (buffer != null) {
        handle(ClientCommand.read(buffer));
      }
    } catch (MalformedBufferException e) {
      throw new ProtocolViolation(
          buffers.wasTooLarge() ? Cause.TOO_LARGE : Cause.PROTOCOL_ERROR,
          String.valueOf(e.getMessage()));
    } catch (BlipException e) {
      // The protocol cannot report errors. Closing keeps the client from waiting in vain.
      throw new ProtocolViolation(Cause.of(e.code()), String.valueOf(e.getMessage()));
    }
  }

  private void handle(ClientCommand command) {
    if (!introduced) {
      introduced = true;
      introduced("");
    }
    switch (command) {
      case ClientCommand.Publish publish -> publish(publish);
      case ClientCommand.Subscribe subscribe -> subscribe(subscribe.topic());
      case ClientCommand.Unsubscribe unsubscribe -> unsubscribe(unsubscribe.topic());
      case ClientCommand.Quit ignored -> {
        feeds.values().forEach(scheduler()::finish);
        closeWhenWritten();
      }
    }
  }

  private void publish(ClientCommand.Publish command) {
    BrokerTopic topic;
    try {
      topic = published(command.topic());
    } catch (BlipException.NotPermitted | BlipException.ShuttingDown e) {
      reportRefusal(Cause.of(e.code()), String.valueOf(e.getMessage()));
      return;
    }
    publish(topic, command.message(), refused -> {});
  }

  @Override
  protected boolean answersPublishes() {
    return false;
  }

  private void subscribe(String text) {
    if (!feeds.containsKey(text)) {
      services().refuseIfFull(feeds.size());
      BrokerTopic topic = subscribed(text);
      services().broker().mistakes().checkWildcards(text, WildcardHint.LITERAL);
      MessageFeed feed = new MessageFeed(scheduler(), topic.id(), this::subscriptionEnded);
      subscribe(LiteralTopic.name(text), OPTIONS, feed);
      feed.start();
      feeds.put(text, feed);
    }
    byte[] topic = text.getBytes(StandardCharsets.UTF_8);
    ServerBuffers.subAck(outbound().buffer(), topic, SUBSCRIBED);
  }

  private void unsubscribe(String text) {
    MessageFeed feed = feeds.remove(text);
    if (feed != null) {
      scheduler().finish(feed);
      scheduler().remove(feed);
    }
  }

  @Override
  protected void closed() {
    feeds.clear();
  }
}
