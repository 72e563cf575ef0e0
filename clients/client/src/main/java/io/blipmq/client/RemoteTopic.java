package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.PublishResult;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.BatchOffers;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.api.internal.NumberedPublishes;
import io.blipmq.api.internal.WaitCheck;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A handle to a remote topic, with its {@link PublishLane} and publish options. Thread-safe. */
final class RemoteTopic
    implements Topic,
        BatchOffers<Message>,
        NumberedPublishes<Message, Confirmation>,
        WaitCheck<Message> {
  private final ClientSession clientSession;
  private final String name;
  private final PublishLane lane;
  private final PublishTerms terms;
  private final java.util.function.Consumer<BlipException> warn;

  RemoteTopic(
      ClientSession clientSession, String name, PublishOptions options, MistakeLog mistakes) {
    warn = failure -> mistakes.publishFailed(name, String.valueOf(failure.getMessage()));
    this.clientSession = clientSession;
    this.name = name;
    lane = clientSession.publisher().lane(name);
    terms = PublishTerms.of(options);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public CompletableFuture<Confirmation> publishAsync(Message message) {
    return publishOne(message, terms, new PublishWaiter.Confirmed(warn));
  }

  private <W extends PublishWaiter> W publishOne(Message message, PublishTerms how, W waiter) {
    var kind = new PublishFrame.Kind(how, message.qos(), false);
    clientSession.publisher().publish(lane, name, List.of(message.forPublishing()), kind, waiter);
    return waiter;
  }

  @Override
  public CompletableFuture<PublishResult> tryPublishAsync(Message message) {
    return publishOne(message, terms.withoutWaiting(), new PublishWaiter.Tried());
  }

  @Override
  public Confirmation publish(Message message) throws InterruptedException {
    return await(() -> publishOne(message, terms, new PublishWaiter.Confirmed()));
  }

  @Override
  public PublishResult tryPublish(Message message) throws InterruptedException {
    return await(() -> tryPublishAsync(message));
  }

  @Override
  public void checkMayWaitFor(Message message) {
    clientSession.checkMayWait();
  }

  private <T> T await(Supplier<CompletableFuture<T>> publish) throws InterruptedException {
    clientSession.checkMayWait();
    if (Thread.interrupted()) {
      throw new InterruptedException("interrupted before publishing to " + name);
    }
    CompletableFuture<T> future = publish.get();
    if (Thread.interrupted()) {
      throw new InterruptedException("interrupted while publishing to " + name);
    }
    return Replies.await(future);
  }

  @Override
  public CompletableFuture<Confirmation> publishBatch(List<Message> messages) {
    return publishUnit(
        messages.stream().map(Message::forPublishing).toList(),
        terms,
        new PublishWaiter.Confirmed(warn));
  }

  @Override
  public CompletableFuture<?> offer(List<Message> messages) {
    return publishUnit(messages, terms.withoutWaiting(), new PublishWaiter.Confirmed());
  }

  @Override
  public CompletableFuture<Confirmation> publishNumbered(
      Message message, long producer, long sequence) {
    var kind = new PublishFrame.Kind(terms, QoS.AT_LEAST_ONCE, false, producer, sequence);
    var confirmed = new PublishWaiter.Confirmed();
    clientSession.publisher().publish(lane, name, List.of(message), kind, confirmed);
    return confirmed;
  }

  private CompletableFuture<Confirmation> publishUnit(
      List<Message> messages, PublishTerms how, PublishWaiter.Confirmed confirmed) {
    List<Message> unit = List.copyOf(messages);
    if (unit.isEmpty()) {
      throw new BlipException.InvalidRequest("the batch is empty; publish at least one message");
    }
    QoS qos = unit.getFirst().qos();
    for (Message message : unit) {
      if (message.qos() != qos || message.isDelayed()) {
        throw new BlipException.InvalidRequest(
            "a batch is published as a unit: give all its messages the same QoS and no delay");
      }
    }
    clientSession
        .publisher()
        .publish(lane, name, unit, new PublishFrame.Kind(how, qos, true), confirmed);
    return confirmed;
  }

  @Override
  public Consumer subscribe(SubscribeOptions options) {
    return RemoteConsumer.open(name, options, clientSession);
  }

  @Override
  public String toString() {
    return "Topic[" + name + "]";
  }
}
