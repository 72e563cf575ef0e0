package io.blipmq.core.embedded;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.PublishResult;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.BatchOffers;
import io.blipmq.api.internal.Listeners;
import io.blipmq.api.internal.WaitCheck;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.Worker;
import io.blipmq.core.port.EventLoopThread;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.runtime.Callbacks;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** A handle on a topic of the broker in this process. */
final class EmbeddedTopic implements Topic, BatchOffers<Message>, WaitCheck<Message> {
  private final Broker broker;
  private final Listeners<Delivery> listeners;
  private final SlowReaders slowReaders;
  private final String name;
  private final Durability atLeast;
  private final long deadlineNanos;
  private final Routing routing;
  private volatile @Nullable BrokerTopic known;

  private final @Nullable Worker worker;

  EmbeddedTopic(
      Broker broker,
      Listeners<Delivery> listeners,
      SlowReaders slowReaders,
      String name,
      PublishOptions options,
      @Nullable Worker worker) {
    this.worker = worker;
    this.broker = broker;
    this.listeners = listeners;
    this.slowReaders = slowReaders;
    this.name = name;
    this.atLeast = options.durability().orElse(Durability.MEMORY);
    this.deadlineNanos = options.deadline().toNanos();
    this.routing = options.routing();
    if (atLeast.compareTo(broker.journaled() ? Durability.SYNCED : Durability.MEMORY) > 0) {
      throw new BlipException.InvalidRequest(
          "this broker cannot provide durability "
              + atLeast
              + "; open it with a journal, or request a lower durability");
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void checkMayWaitFor(Message message) {
    // Any event loop writes its own appends only after its tasks.
    if (broker.logNeedsCurrentThread() || Thread.currentThread() instanceof EventLoopThread) {
      checkMayConfirm(message);
    }
  }

  private void checkMayConfirm(Message message) {
    if (broker.journaled() && message.qos() == QoS.AT_LEAST_ONCE) {
      LogThread.checkMayWait();
    }
  }

  @Override
  public Confirmation publish(Message given) throws InterruptedException {
    checkMayConfirm(given);
    slowReaders.await(name, given, deadlineNanos);
    BrokerTopic topic = handle();
    Message message = topic.label(name, given.forPublishing());
    Partition partition = topic.partition(message, routing);
    long offset = topic.publishAtOnce(partition, message);
    if (offset >= 0) {
      return new Confirmation(partition.index(), offset, 1, Durability.MEMORY);
    }
    Confirmed answer = new Confirmed(false);
    topic.publish(partition, publication(List.of(message), blocking(deadlineNanos)), answer);
    return answer.await();
  }

  /** Returns the deadline of a blocking call: a thread that may not wait leaves nothing queued. */
  private static long blocking(long waitNanos) {
    return LogThread.mayWait() ? waitNanos : Publication.AT_ONCE;
  }

  /** The broker keeps the payload, and the caller may fill its array again. */
  @Override
  public Confirmation publish(byte[] payload) throws InterruptedException {
    return publish(Message.of(payload.clone()));
  }

  @Override
  public PublishResult tryPublish(Message message) throws InterruptedException {
    checkMayConfirm(message);
    Tried answer = new Tried();
    publish(List.of(message.forPublishing()), blocking(0), answer);
    return answer.await();
  }

  @Override
  public CompletableFuture<Confirmation> publishAsync(Message message) {
    Confirmed answer = new Confirmed(true);
    publish(List.of(message.forPublishing()), deadlineNanos, answer);
    return answer;
  }

  @Override
  public CompletableFuture<PublishResult> tryPublishAsync(Message message) {
    Tried answer = new Tried();
    publish(List.of(message.forPublishing()), 0, answer);
    return answer;
  }

  @Override
  public CompletableFuture<Confirmation> publishBatch(List<Message> given) {
    List<Message> messages = given.stream().map(Message::forPublishing).toList();
    if (messages.size() == 1 && messages.getFirst().isDelayed()) {
      throw notAUnit();
    }
    return publishUnit(messages, new Confirmed(true));
  }

  @Override
  public CompletableFuture<Confirmation> offer(List<Message> messages) {
    return publishUnit(messages, new Confirmed(false));
  }

  private Confirmed publishUnit(List<Message> messages, Confirmed answer) {
    if (messages.isEmpty()) {
      throw new BlipException.InvalidRequest("an empty batch; give at least one message");
    }
    for (Message message : messages) {
      if (message.qos() != messages.get(0).qos() || (message.isDelayed() && messages.size() > 1)) {
        throw notAUnit();
      }
    }
    publish(List.copyOf(messages), deadlineNanos, answer);
    return answer;
  }

  private static BlipException notAUnit() {
    return new BlipException.InvalidRequest(
        "a batch mixes QoS or has a delay; publish such messages one by one");
  }

  @Override
  public Consumer subscribe(SubscribeOptions options) {
    return EmbeddedConsumer.attach(broker, listeners, slowReaders, name, options, worker);
  }

  private void publish(List<Message> messages, long waitNanos, Answer<?> answer) {
    answer.publishing = Thread.currentThread();
    try {
      BrokerTopic topic = handle();
      topic.publish(publication(topic.label(name, messages), waitNanos), answer);
    } catch (BlipException e) {
      answer.refused(e.code(), String.valueOf(e.getMessage()));
    }
    answer.publishing = null;
  }

  private Publication publication(List<Message> messages, long waitNanos) {
    return new Publication(messages, atLeast, waitNanos, 0, 0, routing);
  }

  private BrokerTopic handle() {
    broker.refuseIfDraining();
    BrokerTopic topic = known;
    if (topic == null || topic.isOutdated()) {
      topic = broker.topic(name);
      topic.publishers().program();
      known = topic;
    }
    return topic;
  }

  private String explain(ErrorCode code, String refusal) {
    return code == ErrorCode.QUEUE_FULL ? slowReaders.explain(refusal) : refusal;
  }

  /** A future that the engine completes. */
  abstract static class Answer<T> extends CompletableFuture<T> implements PublishListener {
    /** Space often frees up within microseconds, sooner than a parked thread would wake. */
    private static final int SPINS = 64;

    /** The thread that has yet to return this future. Others only compare it with themselves. */
    private @Nullable Thread publishing;

    final void answer(T value) {
      if (Thread.currentThread().equals(publishing)) {
        complete(value);
      } else {
        Callbacks.run(() -> complete(value));
      }
    }

    final T await() throws InterruptedException {
      for (int i = 0; i < SPINS && !isDone(); i++) {
        Thread.onSpinWait();
      }
      if (!isDone()) {
        LogThread.checkMayWait();
      }
      try {
        return get();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof BlipException refusal) {
          throw BlipException.of(refusal.code(), String.valueOf(refusal.getMessage()));
        }
        throw new IllegalStateException("the broker failed: " + e.getCause(), e);
      }
    }
  }

  /** Fails with an exception if the message is refused. */
  private final class Confirmed extends Answer<Confirmation> {
    /** Whether the program may never look at this future. */
    private final boolean warns;

    Confirmed(boolean warns) {
      this.warns = warns;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      answer(new Confirmation(partition, firstOffset, count, durability));
    }

    @Override
    public void refused(ErrorCode code, String message) {
      Callbacks.run(() -> {
        String reason = explain(code, message);
        if (warns) {
          broker.mistakes().publishFailed(name, reason);
        }
        completeExceptionally(BlipException.of(code, reason));
      });
    }
  }

  /** Completes with a value, whether the message is taken or refused. */
  private static final class Tried extends Answer<PublishResult> {
    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      answer(
          new PublishResult.Accepted(new Confirmation(partition, firstOffset, count, durability)));
    }

    @Override
    public void refused(ErrorCode code, String message) {
      answer(new PublishResult.Refused(code, message));
    }
  }
}
