package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GapListener;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicName;
import io.blipmq.api.Units;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.NonBlocking;
import io.blipmq.api.internal.Puller;
import io.blipmq.api.internal.WaitCheck;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Requester}. Thread-safe. */
final class InboxRequester extends Requester {
  /** A multiple of three, so that the id's Base64 is a prefix of the correlation data's. */
  private static final int ID_BYTES = 9;

  /** How long before a timeout the broker is asked whether the topic has a consumer. */
  private static final long MAX_PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Spin-wait hints, of about 20 ns each. They help only if another processor can reply. */
  private static final int SPINS = Runtime.getRuntime().availableProcessors() > 1 ? 1024 : 0;

  private static final String NO_CONSUMER =
      "; the topic has no consumer, so check its name and start a responder";

  private static final String GAP = "; a reply may have been lost, for example in a broker's crash";

  private final BlipMQ broker;
  private final ConsumerProbe probe;
  private final String inbox;
  private final byte[] id;
  private final Consumer answers;
  private final Map<String, Answer> waiting = new ConcurrentHashMap<>();
  private final Semaphore space = new Semaphore(MAX_WAITING);
  private final AtomicLong sent = new AtomicLong();

  /** How many gaps the reply subscription has had. */
  private final AtomicLong gaps;

  /** The reason why the reply subscription has ended; null while it is active. */
  private volatile @Nullable BlipException end;

  private InboxRequester(
      BlipMQ broker, String inbox, byte[] id, Consumer answers, AtomicLong gaps) {
    this.gaps = gaps;
    this.broker = broker;
    this.probe = new ConsumerProbe(broker);
    this.inbox = inbox;
    this.id = id;
    this.answers = answers;
  }

  static InboxRequester open(BlipMQ broker, String inbox) {
    byte[] id = new byte[ID_BYTES];
    new SecureRandom().nextBytes(id);
    AtomicLong gaps = new AtomicLong();
    SubscribeOptions options =
        SubscribeOptions.unnamed()
            .withGapListener((GapListener & NonBlocking) gap -> gaps.incrementAndGet())
            .withQos(QoS.AT_MOST_ONCE)
            .withFilter("header." + CORRELATION_DATA + " ^= '" + base64(id) + "'");
    Consumer answers = broker.subscribe(TopicName.check(inbox), options);
    var requester = new InboxRequester(broker, inbox, id, answers, gaps);
    requester.new Inbox().pull();
    return requester;
  }

  /** Sends one request with a requester of its own; see {@link BlipMQ#request}. */
  static Delivery requestOnce(BlipMQ broker, String topic, Message message, Duration timeout)
      throws InterruptedException {
    long beganNanos = System.nanoTime();
    // In an outage, subscribing can outlast the timeout. A broker's thread must get its refusal.
    CompletableFuture<InboxRequester> opened =
        LibraryThreads.isBrokerThread()
            ? CompletableFuture.completedFuture(open(broker, DEFAULT_INBOX))
            : CompletableFuture.supplyAsync(
                () -> open(broker, DEFAULT_INBOX), LibraryThreads::dispatch);
    try {
      if (!Futures.await(opened, timeout.toNanos())) {
        throw timedOut(topic, timeout, "; it was not sent, because the broker did not respond");
      }
      return Futures.join(opened).requestSince(beganNanos, topic, message, timeout);
    } finally {
      var ignored = opened.thenAccept(Requester::close);
    }
  }

  private static BlipException timedOut(String topic, Duration timeout, String cause) {
    return new BlipException.TimedOut(
        "no answer to a request on " + topic + " within " + Units.text(timeout) + cause);
  }

  @Override
  public Delivery request(String topic, Message message, Duration timeout)
      throws InterruptedException {
    return requestSince(System.nanoTime(), topic, message, timeout);
  }

  private Delivery requestSince(long beganNanos, String topic, Message message, Duration timeout)
      throws InterruptedException {
    Answer answer = new Answer(topic, beganNanos, timeout, true);
    try {
      // An embedded responder often replies sooner than a parked thread would wake.
      int spins = send(answer, message) && waiting.size() == 1 ? SPINS : 0;
      for (; spins > 0 && !answer.isDone() && !Thread.currentThread().isInterrupted(); spins--) {
        Thread.onSpinWait();
      }
      if (!Futures.await(answer, answer.nanosToProbe())) {
        Future<Boolean> noConsumer = probe.hasNone(topic);
        if (!Futures.await(answer, answer.nanosLeft())) {
          answer.timeOut(noConsumer);
        }
      }
      return Futures.join(answer);
    } finally {
      answer.forget();
    }
  }

  @Override
  public CompletableFuture<Delivery> requestAsync(String topic, Message message, Duration timeout) {
    Answer answer = new Answer(topic, System.nanoTime(), timeout, false);
    send(answer, message);
    return answer;
  }

  /** Registers and publishes a request; returns whether the broker has answered at once. */
  @SuppressWarnings("unchecked") // a topic checks the API's messages
  private boolean send(Answer answer, Message message) {
    Topic asked =
        broker.topic(answer.topic, PublishOptions.defaults().withDeadline(answer.timeout));
    if (answer.blocking && asked instanceof WaitCheck<?> check) {
      ((WaitCheck<Message>) check).checkMayWaitFor(message);
    }
    if (!space.tryAcquire()) {
      answer.completeExceptionally(
          new BlipException.QueueFull(
              MAX_WAITING
                  + " requests are waiting for a reply; try again when some have completed"));
      return false;
    }
    waiting.put(answer.correlation, answer);
    if (!answer.blocking) {
      answer.startTimer();
    }
    BlipException over = end;
    if (over != null) {
      answer.completeExceptionally(over);
      return false;
    }
    Message.Builder request =
        message.forPublishing().toBuilder()
            .header(RESPONSE_TOPIC, inbox)
            .header(CORRELATION_DATA, answer.correlation);
    if (message.ttlMillis() == 0) {
      request.ttlMillis(Math.max(1, answer.timeout.toMillis()));
    }
    return asked
        .publishAsync(request.build())
        .whenComplete((confirmation, refused) -> {
          Throwable reason = refused instanceof CompletionException ? refused.getCause() : refused;
          // An unconfirmed request may have been accepted, so it ends with its own timeout.
          if (refused != null && !(reason instanceof BlipException.TimedOut)) {
            answer.fail(refused);
          }
        })
        .isDone();
  }

  private String nextCorrelation() {
    return base64(
        ByteBuffer.allocate(ID_BYTES + Long.BYTES).put(id).putLong(sent.getAndIncrement()).array());
  }

  /** The future of a reply. Its callbacks may block, so they never run on a broker's thread. */
  private final class Answer extends CompletableFuture<Delivery> {
    private final String correlation = nextCorrelation();
    private final long gapsBefore = gaps.get();
    private final long beganNanos;
    private final String topic;
    private final Duration timeout;

    /** Whether only {@link #request} waits for it. It then has no callbacks, and needs no timer. */
    private final boolean blocking;

    Answer(String topic, long beganNanos, Duration timeout, boolean blocking) {
      this.beganNanos = beganNanos;
      this.topic = topic;
      this.timeout = timeout;
      this.blocking = blocking;
    }

    long nanosLeft() {
      return timeout.toNanos() - (System.nanoTime() - beganNanos);
    }

    /** The search for a timeout's cause starts early, so that it never delays the failure. */
    long nanosToProbe() {
      return nanosLeft() - Math.min(timeout.toNanos() / 2, MAX_PROBE_NANOS);
    }

    void startTimer() {
      Future<?> timer = LibraryThreads.after(nanosToProbe(), this::probeAndTimeOut);
      var ignored =
          whenComplete((delivery, failure) -> {
            forget();
            timer.cancel(false);
          });
    }

    private void probeAndTimeOut() {
      Future<Boolean> noConsumer = probe.hasNone(topic);
      var ignored = LibraryThreads.after(nanosLeft(), () -> timeOut(noConsumer));
    }

    void timeOut(Future<Boolean> noConsumer) {
      boolean known = noConsumer.state() == State.SUCCESS && noConsumer.resultNow();
      String cause = known ? NO_CONSUMER : gaps.get() > gapsBefore ? GAP : "";
      completeExceptionally(timedOut(topic, timeout, cause));
    }

    void forget() {
      if (waiting.remove(correlation) != null) {
        space.release();
      }
    }

    void reply(Delivery delivery) {
      completeAsync(() -> delivery, blocking ? Runnable::run : LibraryThreads::dispatch);
    }

    void fail(Throwable reason) {
      if (!blocking && LibraryThreads.isBrokerThread()) {
        LibraryThreads.dispatch(() -> completeExceptionally(reason));
      } else {
        completeExceptionally(reason);
      }
    }
  }

  /** Matches replies to requests, on the thread that brings them. */
  private final class Inbox extends Puller<Delivery> {
    Inbox() {
      super(answers::receiveAsync);
    }

    @Override
    protected boolean wants() {
      return true;
    }

    @Override
    protected void got(Delivery delivery) {
      String correlation = delivery.headers().getOrNull(CORRELATION_DATA);
      Answer answer = correlation == null ? null : waiting.get(correlation);
      if (answer != null) {
        answer.reply(delivery);
      }
    }

    @Override
    protected void ended(@Nullable Throwable why) {
      if (why != null && !DeliveryIterator.isOrderly(why)) {
        RunningListener.logEnd(why);
      }
      failAll();
    }
  }

  private void failAll() {
    BlipException reason = new BlipException.Closed("the requester is closed; open another one");
    end = reason;
    waiting.values().forEach(answer -> answer.fail(reason));
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  @Override
  public void close() {
    failAll();
    answers.close();
  }
}
