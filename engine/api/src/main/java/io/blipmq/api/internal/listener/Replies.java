package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Delivery;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.LibraryThreads;
import java.util.concurrent.CompletableFuture;

/** Implements {@link BlipMQ#reply}. Stateless. */
final class Replies {
  private Replies() {}

  static CompletableFuture<Confirmation> publish(BlipMQ broker, Delivery request, Message answer) {
    String topic = request.headers().getOrNull(Requester.RESPONSE_TOPIC);
    if (topic == null) {
      throw new BlipException.InvalidRequest(
          "cannot reply: the message has no " + Requester.RESPONSE_TOPIC + " header");
    }
    Message reply = answer(request.message(), answer);
    return KeptResults.isWanted(request.message())
        ? publishResult(broker.topic(topic), reply)
        : broker.topic(topic).publishAsync(reply);
  }

  /** Publishes a job's result; only to memory if the journal is full. */
  private static CompletableFuture<Confirmation> publishResult(Topic topic, Message result) {
    var outcome = new CompletableFuture<Confirmation>();
    var ignored =
        topic
            .publishAsync(result)
            .whenComplete((confirmed, failure) -> {
              if (failure == null) {
                outcome.complete(confirmed);
              } else if (failure instanceof BlipException.StorageFull
                  || failure.getCause() instanceof BlipException.StorageFull) {
                // This thread may be an event loop or the journal's, and publishing can block.
                LibraryThreads.dispatch(() -> publishToMemory(topic, result, outcome));
              } else {
                outcome.completeExceptionally(failure);
              }
            });
    return outcome;
  }

  private static void publishToMemory(
      Topic topic, Message result, CompletableFuture<Confirmation> outcome) {
    try {
      outcome.complete(topic.publish(result.toBuilder().qos(QoS.AT_MOST_ONCE).build()));
    } catch (InterruptedException | RuntimeException e) {
      outcome.completeExceptionally(e);
    }
  }

  private static Message answer(Message request, Message answer) {
    Message.Builder message = answer.forPublishing().toBuilder();
    String correlation = request.headers().getOrNull(Requester.CORRELATION_DATA);
    if (correlation != null) {
      message.header(Requester.CORRELATION_DATA, correlation);
    }
    if (answer.ttlMillis() == 0) {
      message.ttlMillis(
          KeptResults.isWanted(request) ? KeptResults.LIFETIME.toMillis() : request.ttlMillis());
    }
    return message.build();
  }
}
