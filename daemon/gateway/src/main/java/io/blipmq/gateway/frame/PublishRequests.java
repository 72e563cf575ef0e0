package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.PublishAnswers;
import io.blipmq.gateway.connection.PublishedTopics;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.wire.MalformedFrameException;
import io.blipmq.wire.PublishDecoder;
import io.blipmq.wire.PublishHeader;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Passes version 2 PUBLISH frames to the engine. Used on the connection's event loop. */
final class PublishRequests {
  private final Durability best;
  private final OutboundBuffer outbound;
  private final PublishAnswers answers;
  private final PublishedTopics topics;
  private final PublishDecoder decoder = new PublishDecoder();

  /** Whether the batched messages may wait for room. */
  private boolean batchWaits;

  PublishRequests(StreamConnection connection) {
    this.best = connection.services().broker().mostDurable();
    this.outbound = connection.outbound();
    this.answers = connection.answers();
    this.topics = connection.published();
    answers.lateAnswers((topic, message) -> answer(0, message.size(), batchWaits));
  }

  void publish(Access access, long correlationId, ByteBuf payload) {
    int bytes = payload.readableBytes();
    boolean inTurn = true;
    try {
      PublishHeader header = decoder.header(payload);
      inTurn = header.waits();
      check(header.atLeast());
      String name = decoder.topic(payload);
      List<Message> messages = access.sent(decoder.messages(payload));
      if (messages.getLast().nameOrNull() != null) {
        publishToNames(access, correlationId, header, withNames(name, messages), bytes);
        return;
      }
      Message first = messages.getFirst();
      boolean unanswered = correlationId == 0 && first.qos() == QoS.AT_MOST_ONCE;
      BrokerTopic topic =
          unanswered && mayBeLight(header, messages)
              ? topics.unlessLight(name, access)
              : topics.topic(name, access);
      if (topic == null) {
        answers.batchOptions(header.atLeast(), deadlineNanos(header), header.routing());
        batchWaits = inTurn;
        messages.forEach(message -> answers.batchLight(topics.checked(access), name, message));
        return;
      }
      // A journal record has one sequence number, so numbered frames cannot share a record.
      if (messages.size() == 1
          && header.producer() == 0
          && (unanswered || header.sequence() == 0)) {
        answers.batchOptions(header.atLeast(), deadlineNanos(header), header.routing());
        batchWaits = inTurn;
        answers.batch(
            topic,
            topic.label(name, first),
            unanswered ? null : answer(correlationId, bytes, inTurn));
        return;
      }
      Publication batch = publication(header, topic.label(name, messages));
      answers.publishBatch(topic, batch, header.unit(), answer(correlationId, bytes, inTurn));
    } catch (MalformedFrameException e) {
      answers.refuse(
          answer(correlationId, bytes, inTurn), new BlipException.InvalidRequest(e.text()));
    } catch (BlipException e) {
      answers.refuse(answer(correlationId, bytes, inTurn), e);
    }
  }

  private static List<Message> withNames(String topic, List<Message> messages) {
    List<Message> named = new ArrayList<>(messages);
    for (int i = 0; named.get(i).nameOrNull() == null; i++) {
      named.set(i, named.get(i).named(topic));
    }
    return named;
  }

  private void publishToNames(
      Access access, long correlationId, PublishHeader header, List<Message> messages, int bytes) {
    if (header.unit()) {
      throw new BlipException.InvalidRequest(
          "an atomic batch has one topic, so its messages cannot have names");
    }
    if (correlationId != 0
        || !mayBeLight(header, messages)
        || messages.stream().anyMatch(message -> message.qos() != QoS.AT_MOST_ONCE)) {
      answers.publishToNames(
          name -> topics.topic(name, access),
          publication(header, messages),
          answer(correlationId, bytes, header.waits()));
      return;
    }
    answers.batchOptions(header.atLeast(), deadlineNanos(header), header.routing());
    batchWaits = header.waits();
    for (Message message : messages) {
      String name = Objects.requireNonNull(message.nameOrNull());
      try {
        BrokerTopic topic = topics.unlessLight(name, access);
        if (topic == null) {
          answers.batchLight(topics.checked(access), name, message.named(null));
        } else {
          answers.batch(topic, topic.label(name, message), null);
        }
      } catch (BlipException.ShuttingDown | BlipException.NotLeader forAllNames) {
        throw forAllNames;
      } catch (BlipException e) {
        answers.refuse(answer(0, message.size(), header.waits()), e);
      }
    }
  }

  /** Returns whether a frame's messages can be published one by one, to any partition. */
  private static boolean mayBeLight(PublishHeader header, List<Message> messages) {
    return header.producer() == 0
        && (messages.size() == 1 || !header.unit())
        && !(header.routing() instanceof Routing.ToPartition);
  }

  /** Publishes the batched messages. Call it before any other action, and after each read. */
  void publishGathered() {
    answers.flush();
  }

  /**
   * A publish that must not wait for room is answered out of order, since earlier ones may be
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

  private static long deadlineNanos(PublishHeader header) {
    if (!header.waits()) {
      return 0;
    }
    return header.deadlineMillis() == 0
        ? Publication.DEADLINE_NANOS
        : TimeUnit.MILLISECONDS.toNanos(header.deadlineMillis());
  }

  private static Publication publication(PublishHeader header, List<Message> messages) {
    return new Publication(
        messages,
        header.atLeast(),
        deadlineNanos(header),
        header.producer(),
        header.sequence(),
        header.routing());
  }
}
