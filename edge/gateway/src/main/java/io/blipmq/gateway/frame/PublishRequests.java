package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.GatheredMessages;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.PublishAnswers;
import io.blipmq.gateway.connection.PublishedTopics;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.wire.MalformedFrameException;
import io.blipmq.wire.PublishDecoder;
import io.blipmq.wire.PublishHeader;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Passes version 2 PUBLISH frames to the engine. Used on the connection's event loop. */
final class PublishRequests {
  private final Durability best;
  private final OutboundBuffer outbound;
  private final PublishAnswers answers;
  private final PublishedTopics topics;
  private final PublishDecoder decoder = new PublishDecoder();
  private final GatheredMessages gathered = new GatheredMessages(this::publishLater);

  /** The header of the frames whose messages are being batched. */
  private @Nullable PublishHeader gatheredHeader;

  PublishRequests(StreamConnection connection) {
    this.best = connection.services().broker().mostDurable();
    this.outbound = connection.outbound();
    this.answers = connection.answers();
    this.topics = connection.published();
  }

  void publish(Access access, long correlationId, ByteBuf payload) {
    int bytes = payload.readableBytes();
    boolean inTurn = true;
    try {
      PublishHeader header = decoder.header(payload);
      inTurn = header.waits();
      check(header.atLeast());
      BrokerTopic topic = topics.topic(decoder.topic(payload), access);
      List<Message> messages = decoder.messages(payload);
      if (correlationId == 0 && isPlain(header, messages)) {
        gather(header, topic.partition(messages.getFirst(), header.routing()), messages.getFirst());
        return;
      }
      gathered.publish();
      Publication batch = publication(header, messages);
      answers.publishBatch(topic, batch, header.unit(), answer(correlationId, bytes, inTurn));
    } catch (MalformedFrameException e) {
      answers.refuse(
          answer(correlationId, bytes, inTurn), new BlipException.InvalidRequest(e.text()));
    } catch (BlipException e) {
      answers.refuse(answer(correlationId, bytes, inTurn), e);
    }
  }

  /** Returns whether the frame has a single QoS 0 message and asks for no confirmation. */
  private static boolean isPlain(PublishHeader header, List<Message> messages) {
    return messages.size() == 1
        && messages.getFirst().qos() == QoS.AT_MOST_ONCE
        && header.producer() == 0
        && header.atLeast() == Durability.MEMORY;
  }

  private void gather(PublishHeader header, Partition partition, Message message) {
    if (!header.equals(gatheredHeader)) {
      gathered.publish();
      gatheredHeader = header;
    }
    gathered.add(partition, message);
  }

  /** Publishes the batched messages. Call it before any other action, and after each read. */
  void publishGathered() {
    gathered.publish();
  }

  private void publishLater(Partition partition, Message message) {
    PublishHeader header = Objects.requireNonNull(gatheredHeader);
    PublishAnswer answer = answer(0, message.size(), header.waits());
    answers.publish(partition, publication(header, List.of(message)), answer, answer);
  }

  /**
   * A publish that must not wait for room is answered out of turn, since earlier ones may be
   * waiting.
   */
  private PublishAnswer answer(long correlationId, int bytes, boolean inTurn) {
    return new PublishAnswer(answers, outbound, correlationId, bytes, inTurn);
  }

  private void check(Durability atLeast) {
    if (atLeast.compareTo(best) > 0) {
      throw new BlipException.InvalidRequest(
          "durability " + atLeast + " is not available; this server offers at most " + best);
    }
  }

  private static Publication publication(PublishHeader header, List<Message> messages) {
    long deadlineNanos =
        header.deadlineMillis() == 0
            ? Publication.DEADLINE_NANOS
            : TimeUnit.MILLISECONDS.toNanos(header.deadlineMillis());
    return new Publication(
        messages,
        header.atLeast(),
        header.waits() ? deadlineNanos : 0,
        header.producer(),
        header.sequence(),
        header.routing());
  }
}
