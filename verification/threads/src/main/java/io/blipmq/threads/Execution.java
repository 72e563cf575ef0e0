package io.blipmq.threads;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Listening;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.Topics;
import io.blipmq.threads.Program.Behavior;
import io.blipmq.threads.Program.Load;
import io.blipmq.threads.Program.Style;
import io.blipmq.threads.Program.Upset;
import io.blipmq.threads.Program.Way;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs one program on a site. One thread directs the program, and the caller watches it, so that a
 * call that never ends is a failure like any other.
 */
final class Execution {
  private static final String GROUP = "workers";
  private static final Duration NEVER = Duration.ofHours(1);
  private static final int LOOKS = 6;
  private static final long POLL_NANOS = 2_000_000;
  private static final long MAX_POLL_NANOS = 50_000_000;

  private final Program program;
  private final Site site;
  private final BlipMQ broker;
  private final String topic;
  private final String sideTopic;
  private final Scope scope;
  private final Ledger ledger;
  private final Handler handler;
  private final List<Reader> readers = new CopyOnWriteArrayList<>();
  private final List<Thread> drains = new ArrayList<>();
  private final AtomicBoolean closedByHandler = new AtomicBoolean();

  /** Null if the reader owns its consumer. */
  private volatile @Nullable Consumer consumer;

  private volatile String awaited = "the start";

  Execution(Program program, Site site, String topic, ThreadFactory threads) {
    this.program = program;
    this.site = site;
    this.broker = program.route().remote() ? site.remote() : site.embedded();
    this.topic = topic;
    this.sideTopic = topic + "-side";
    this.scope = new Scope(threads);
    this.ledger = new Ledger(program, scope);
    this.handler =
        new Handler(
            program,
            ledger,
            scope,
            broker,
            sideTopic,
            program.behavior() == Behavior.DRAINS ? this::drainInHandler : this::closeOnce);
  }

  /**
   * Runs the program.
   *
   * @throws AssertionError if it breaks a rule, or makes no progress for that long
   */
  void run(Duration patience) throws InterruptedException {
    Thread director = scope.fork(this::direct);
    String before = "";
    int idleLooks = 0;
    while (true) {
      try {
        scope.outcome().get(patience.toMillis() / LOOKS, TimeUnit.MILLISECONDS);
        return;
      } catch (ExecutionException e) {
        throw new AssertionError(e.getCause() + " in " + program, e.getCause());
      } catch (TimeoutException e) {
        String now = awaited + ledger.concluded();
        idleLooks = now.equals(before) ? idleLooks + 1 : 0;
        if (idleLooks == LOOKS) {
          var hang = new AssertionError("a hang while awaiting " + awaited + ": " + ledger);
          hang.setStackTrace(director.getStackTrace());
          Thread.getAllStackTraces()
              .forEach((thread, stack) -> {
                var other = new Throwable(thread.getName());
                other.setStackTrace(stack);
                hang.addSuppressed(other);
              });
          scope.fail(hang);
        }
        before = now;
      }
    }
  }

  private void direct() throws InterruptedException, ExecutionException {
    // A cut may lose a QoS 0 publish, and then no subscriber could be told.
    BlipMQ source = program.cuts() && !program.isReliable() ? site.embedded() : broker;
    var publishers = new Publishers(program, source, topic, scope);
    site.embedded().topics().create(topic, TopicOptions.defaults());
    site.embedded().topics().create(sideTopic, TopicOptions.defaults());
    subscribe();
    program.readers().forEach(style -> readers.add(start(style)));
    List<Thread> publishing = publishers.start();
    if (program.breaksExecutor()) {
      awaitBrokenExecutor();
      replaceReader(new Style(Way.LISTEN, false, Pool.DEFAULT, 1));
    } else if (program.behavior() == Behavior.CLOSES_READER || program.replacesConsumer()) {
      awaited = "the end of the reader that closes itself";
      readers.getFirst().ended().get();
      replaceReader(program.readers().getFirst());
    }
    upset(publishing);
    awaited = "the publishers";
    for (Thread thread : publishing) {
      thread.join();
    }
    if (!drains.isEmpty()) {
      startDrain(false);
    }
    awaited = "the drains";
    for (Thread thread : drains) {
      thread.join();
    }
    awaitMessages(publishers);
    finish();
    scope.outcome().complete(null);
  }

  private void subscribe() {
    if (program.readers().getFirst().way().ownsConsumer()) {
      return;
    }
    Load load = program.load();
    SubscribeOptions options =
        (program.route().grouped()
                ? SubscribeOptions.group(GROUP)
                : SubscribeOptions.unnamed().withGapListener(ledger::gap))
            .withMaxRetries(program.maxRetries())
            .withRetryBackoff(Duration.ofMillis(1))
            .withAckDeadline(Duration.ofHours(1)); // a redelivery would hide a mislaid message
    if (load.capacity() > 0) {
      options = options.withCapacity(load.capacity()).withOverflow(load.policy());
    }
    consumer =
        broker.subscribe(
            topic, load.prefetch() > 0 ? options.withPrefetch(load.prefetch()) : options);
  }

  private Reader start(Style style) {
    Consumer from = consumer;
    Reader reader =
        from == null ? startWithOwnConsumer(style) : new Readers(from, handler, scope).start(style);
    var ignored =
        reader
            .ended()
            .whenComplete((done, failure) ->
                scope.check(
                    failure == null || style.pool().breaks(),
                    "the reader failed",
                    String.valueOf(failure)));
    return reader;
  }

  private Reader startWithOwnConsumer(Style style) {
    return style.way() == Way.SUBSCRIBE
        ? new Reader(broker.subscribe(topic, handler), Runnable::run)
        : SpringReader.start(
            broker, topic, program.route().grouped() ? GROUP : "", style, handler, scope);
  }

  private void closeOnce() {
    if (closedByHandler.compareAndSet(false, true)) {
      Consumer open = consumer;
      if (open != null && program.behavior() == Behavior.CLOSES_CONSUMER) {
        open.close();
      } else if (program.behavior() == Behavior.UNSUBSCRIBES) {
        readers.getFirst().listening().orElseThrow().unsubscribe();
      } else {
        readers.getFirst().stop().run();
      }
    }
  }

  /** A listener that replaces the first can run its handler before it is among the readers. */
  private void drainInHandler() throws InterruptedException {
    Listening own = readers.getFirst().listening().orElseThrow();
    try {
      scope.check(!own.drain(NEVER) && own.ended().isDone(), "a handler drained itself", ledger);
    } catch (IllegalStateException expected) {
      // The call has been refused.
    }
  }

  /** Drains on a new thread, so that the publishers and later upsets go on meanwhile. */
  private void startDrain(boolean mayEnd) {
    Listening listening = readers.getFirst().listening().orElseThrow();
    long end = site.embedded().topics().describe(topic).partitions().getFirst().nextOffset();
    drains.add(
        scope.fork(() -> {
          if (listening.drain(NEVER)) {
            ledger.drained(end);
          } else {
            scope.check(mayEnd, "drain gave up on a running listener", ledger);
          }
        }));
  }

  private void awaitBrokenExecutor() {
    Reader reader = readers.getFirst();
    if (program.readers().getFirst().pool() == Pool.STOPPED
        && reader.executor() instanceof ThreadPoolExecutor pool) {
      await("a task in the executor", () -> !pool.getQueue().isEmpty());
      pool.shutdownNow();
    } else if (program.uses(Way.LISTEN)) {
      await("the listener's failure", reader.ended()::isCompletedExceptionally);
    }
    awaited = "the close after the executor broke";
    reader.stop().run();
  }

  private void replaceReader(Style style) {
    if (program.replacesConsumer()) {
      if (program.behavior() != Behavior.UNSUBSCRIBES) {
        closeConsumer();
      }
      subscribe();
    }
    readers.set(0, start(style));
  }

  private void upset(List<Thread> publishing) throws InterruptedException, ExecutionException {
    for (int i = 0; i < program.upsets().size(); i++) {
      int due = program.load().total() * i / program.upsets().size();
      await(
          "progress",
          () -> ledger.concluded() >= due || publishing.stream().noneMatch(Thread::isAlive));
      switch (program.upsets().get(i)) {
        case DRAIN -> startDrain(program.upsets().lastIndexOf(Upset.REPLACE_READER) > i);
        case CUT -> site.cut();
        case REPLACE_READER -> {
          stop(0);
          replaceReader(program.readers().getFirst());
        }
      }
    }
  }

  /** Stops a reader; a listener on a single thread from that thread, as a user interface does. */
  private void stop(int index) throws InterruptedException, ExecutionException {
    awaited = "the call that stops a reader";
    Reader reader = readers.get(index);
    if (program.readers().get(index).pool() == Pool.SINGLE) {
      CompletableFuture.runAsync(reader.stop(), reader.executor()).get();
    } else {
      reader.stop().run();
      if (program.promisesOrder() && program.readers().getFirst().way().isListener()) {
        scope.check(ledger.running() == 0, "close returned during a call", ledger);
      }
    }
    awaited = "the end of a stopped reader";
    reader.ended().get();
  }

  private void awaitMessages(Publishers publishers) {
    if (program.mayLoseUncounted()) {
      var probes = new AtomicInteger();
      await(
          "a later message",
          () -> {
            scope.guard(() -> publishers.probe(probes.getAndIncrement()));
            return ledger.heardProbe();
          });
    } else {
      await(
          "every message",
          () ->
              ledger.concluded() + (program.overflows() ? sum(SubscriptionStats::dropped) : 0)
                  >= program.load().total());
    }
    await("the report of a gap", () -> !ledger.hasUnreportedLoss());
    await("every settlement", () -> sum(stats -> stats.lag() + stats.inFlight()) == 0);
    if (program.route().grouped()) {
      int dead = program.hasPoison() && program.isReliable() ? 1 : 0;
      await(dead + " dead letters", () -> sum(SubscriptionStats::deadLettered) == dead);
    }
  }

  private void finish() throws InterruptedException, ExecutionException {
    stop(0);
    awaited = "the end of the consumer and its other readers";
    closeConsumer();
    for (Reader reader : readers) {
      reader.ended().get();
    }
    Topics topics = site.embedded().topics();
    await(
        "the end of every consumer",
        () -> !program.uses(Way.SUBSCRIBE) || sum(SubscriptionStats::consumers) == 0);
    await("the last call", () -> ledger.running() == 0);
    await(
        "one message for each publish that returned",
        () -> topics.describe(sideTopic).published() == handler.published());
    await(
        "the end of the handler's own consumers",
        () -> topics.describe(sideTopic).subscriptions().isEmpty());
    awaited = "the cleanup";
    scope.cleanUp();
  }

  private void closeConsumer() {
    Consumer open = consumer;
    if (open != null) {
      open.close();
    }
  }

  private long sum(ToLongFunction<SubscriptionStats> count) {
    return site.embedded().topics().describe(topic).subscriptions().stream().mapToLong(count).sum();
  }

  private void await(String what, BooleanSupplier condition) {
    awaited = what;
    for (long nanos = POLL_NANOS; !condition.getAsBoolean(); nanos += POLL_NANOS) {
      if (scope.outcome().isDone()) {
        throw new CancellationException();
      }
      LockSupport.parkNanos(Math.min(nanos, MAX_POLL_NANOS));
    }
  }
}
