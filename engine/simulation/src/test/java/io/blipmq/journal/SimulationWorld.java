package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.testkit.Promises;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

// style: everything in which a single broker and a cluster differ for their clients
/** Gives simulated clients the current broker, and lets them wait for it. One thread. */
public interface SimulationWorld {
  Duration DEDUP_WINDOW = Duration.ofSeconds(20);

  Duration SHORT_HISTORY_AGE = Duration.ofSeconds(30);

  /** Chooses how long the journal keeps history. */
  static Duration historyAge(long seed) {
    return seed % 7 == 3 ? SHORT_HISTORY_AGE : BrokerConfig.DEFAULT_HISTORY_AGE;
  }

  Duration historyAge();

  /**
   * Returns whether this history is only about what must go away. The models of the other clients
   * do not expect the journal's history to end so soon.
   */
  default boolean isAging() {
    return historyAge().equals(SHORT_HISTORY_AGE);
  }

  /** Whether the journal has so much space that history leaves only by its age. */
  boolean keepsHistory();

  Broker broker();

  Keyspace keyspace();

  /** Moves the time, and runs the timers. */
  void advance(Duration by);

  /** Serves one read of the broker's journal; returns false if none waits. */
  boolean stepReading();

  /** Does some of the work that stores records; returns false if there is none. */
  boolean stepWriting();

  /** Returns whether this broker has had no disk fault, and no shortage of space or memory. */
  boolean hasRoom();

  /** Moves the clients to the next leader if theirs has ended; returns whether it did. */
  default boolean failOver() {
    return false;
  }

  /**
   * Runs publishes while a cluster refuses messages for lack of space. A single broker's disk fills
   * up by the history's plan instead.
   */
  default void whileClusterIsFull(Runnable publishes) {
    publishes.run();
  }

  /** Like {@link #stepReading}, but the disk fails. */
  void failNextRead();

  /**
   * Ends the disk's faults and its lack of space, gives the broker a few seconds to notice, and
   * runs an action. Returns whether the broker had room throughout the action, and so owed
   * progress.
   */
  boolean afterShortage(Runnable action);

  Promises promises();

  SimulationTime time();

  List<SimulationGroup> groups();

  /** Rises with each broker. */
  int life();

  /** Whether the broker of that life is still the one, and can answer. */
  boolean isNow(int thatLife);

  /** Whether what the log has is there after any end. */
  boolean keepsAll();

  /** Whether this broker directly follows one that was closed without any trouble. */
  default boolean followsCleanStop() {
    return false;
  }

  /** Does something that may be refused; whether it was done. */
  boolean attempt(Runnable action);

  default BrokerAccess access() {
    return broker().access(LocalCaller.BROKER);
  }

  /** Runs a client's calls; returns false if the broker refused one or did not answer. */
  default boolean call(Runnable calls) {
    try {
      calls.run();
      return true;
    } catch (BlipException e) {
      SimulationTrace.say("refused: %s", e.getMessage());
      if (isNow(life()) && !isExcused(e)) {
        throw e;
      }
      return false;
    }
  }

  private boolean isExcused(BlipException refusal) {
    return switch (refusal) {
      case BlipException.TimedOut _, BlipException.ShuttingDown _, BlipException.QueueFull _ ->
          true;
      // With its reserve, the journal can recover from a full disk before anybody has asked.
      case BlipException.StorageFull _ ->
          !hasRoom()
              || refusal.getMessage().contains("max_bytes")
              || refusal.getCause() instanceof DiskFullException;
      case BlipException.StorageFailed _ ->
          !hasRoom() || broker().mostDurable() == Durability.REPLICATED;
      default -> false;
    };
  }

  /** Fails the history, unless the broker has ended and its answer could not have arrived. */
  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among this module's libraries
  default void check(boolean holds, String format, @Nullable Object... arguments) {
    if (!holds) {
      requireAlive();
      throw new AssertionError(format.formatted(arguments));
    }
  }

  private void requireAlive() {
    if (!isNow(life())) {
      throw new BlipException.TimedOut("the broker has ended");
    }
  }

  /** Works, without moving the time, until a condition holds; false if the work runs out first. */
  default boolean runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      boolean worked = stepReading() || SimulationThread.current().runTask() || stepWriting();
      requireAlive();
      if (!worked) {
        return false;
      }
    }
    return true;
  }

  /** Lets the retries and the maintenance run that follow a shortage. */
  default void passSeconds() {
    for (int i = 0; i < 3; i++) {
      advance(Duration.ofSeconds(1));
      runUntil(() -> false);
    }
  }

  default void finishReads() {
    boolean more = true;
    while (more) {
      more = stepReading();
    }
  }

  /** Waits for an answer; throws the refusal, or a timeout if no answer comes. */
  default void await(Future<?> answer) {
    if (!runUntil(answer::isDone)) {
      throw new BlipException.TimedOut("the broker does not answer");
    }
    requireAlive();
    if (answer.state() == Future.State.FAILED) {
      throw answer.exceptionNow() instanceof BlipException refusal
          ? refusal
          : new IllegalStateException(answer.exceptionNow());
    }
  }

  default void awaitRecorded(Consumer<RecordedFuture> change) {
    var recorded = new RecordedFuture();
    change.accept(recorded);
    await(recorded);
  }

  /** Waits until all changes so far would survive a power cut. */
  default void sync() {
    SimulationTrace.say("sync");
    runUntil(() -> false);
    publish(
        broker().topic("sync"),
        Message.builder("").createdMillis(time().wallMillis()).build(),
        Durability.SYNCED,
        _ -> {});
  }

  /** Publishes a message, waits for its confirmation, and returns its offset. */
  default long publish(
      BrokerTopic topic, Message message, Durability atLeast, LongConsumer placed) {
    var offset = new CompletableFuture<Long>();
    topic.publish(
        new Publication(
            List.of(message), atLeast, Publication.DEADLINE_NANOS, 0, 0, Routing.byKey()),
        new PublishListener() {
          @Override
          public void placed(long firstOffset, int count) {
            placed.accept(firstOffset);
          }

          @Override
          public void confirmed(int partition, long first, int count, Durability durability) {
            offset.complete(first);
          }

          @Override
          public void refused(ErrorCode code, String text) {
            offset.completeExceptionally(BlipException.of(code, text));
          }
        });
    await(offset);
    return offset.resultNow();
  }

  /** Returns the messages of a partition that the journal has, whatever is in memory. */
  default LogPage readJournal(Partition partition) {
    var all = new PageRequest(partition, 0, partition.visible(), 0, Integer.MAX_VALUE, false);
    var read = partition.services().reads().readLog(all);
    await(read);
    return read.resultNow();
  }

  /** Deletes a topic if it exists, without waiting. */
  default void deleteTopic(String topic) {
    if (broker().hasTopic(topic)) {
      SimulationTrace.say("delete %s", topic);
      broker().admin().delete(topic);
    }
  }

  /** How a publish ended: one of the two. */
  @FunctionalInterface
  interface Answer {
    void told(@Nullable Confirmation confirmation, @Nullable ErrorCode refusal);
  }

  /** Tells an answer to a publish if the broker is still there. */
  default PublishListener listener(Answer answer) {
    int then = life();
    return new PublishListener() {
      @Override
      public void confirmed(int partition, long firstOffset, int count, Durability durability) {
        if (isNow(then)) {
          answer.told(new Confirmation(partition, firstOffset, count, durability), null);
        }
      }

      @Override
      public void refused(ErrorCode code, String message) {
        if (isNow(then)) {
          answer.told(null, code);
        }
      }
    };
  }
}
