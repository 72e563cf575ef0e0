package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.EventLoopThread;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import io.blipmq.journal.disk.DiskFullException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Event loops write what they append, and share that with the journal's thread. */
final class EventLoopWritesTest {
  private static final int ROUNDS = 1_500;

  private static final LogRecord FILLER = new LogRecord.TableRemoved("table", "key");

  private final MemoryDisk disk = new MemoryDisk();
  private final AtomicLong clock = new AtomicLong();

  /** A thread that runs rounds of tasks, as an event loop does. */
  private static final class Loop extends Thread implements EventLoopThread {
    private final int rounds;
    private final IntConsumer tasks;
    private final IntConsumer afterwards;
    private @Nullable Runnable last;
    private boolean writesBeforeSending;

    Loop(int rounds, IntConsumer tasks, IntConsumer afterwards) {
      this.rounds = rounds;
      this.tasks = tasks;
      this.afterwards = afterwards;
    }

    @Override
    public boolean afterTasks(Runnable task) {
      last = task;
      return true;
    }

    @Override
    public boolean beforeSending(Runnable task) {
      return writesBeforeSending && afterTasks(task);
    }

    @Override
    public void run() {
      for (int i = 0; i < rounds; i++) {
        tasks.accept(i);
        while (last != null) {
          Runnable task = last;
          last = null;
          task.run();
        }
        afterwards.accept(i);
      }
    }
  }

  private static void run(List<Thread> threads) {
    Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    for (Thread thread : threads) {
      thread.setUncaughtExceptionHandler((_, failure) -> failures.add(failure));
      thread.start();
    }
    threads.forEach(Uninterruptibly::join);
    assertThat(failures).isEmpty();
  }

  /** Appends one after the other on an event loop; returns what of it that loop has written. */
  private static List<String> written(Journal journal, String... texts) {
    List<String> written = new ArrayList<>();
    var answers = new Answers();
    run(
        List.of(
            new Loop(
                texts.length,
                i ->
                    journal.append(
                        Records.publish(i, texts[i]),
                        texts[i].equals("synced") ? Durability.SYNCED : Durability.MEMORY,
                        answers.listener(i)),
                i -> {
                  if (answers.all().size() > i) {
                    written.add(texts[i]);
                  }
                  while (journal.stepWriter()) {}
                  assertThat(answers.all()).hasSize(i + 1);
                })));
    return written;
  }

  /** Opens a journal that is busy, as long as the clock stands still. */
  private Journal open(String policy) {
    Journal journal = openIdle(policy);
    makeBusy(journal);
    return journal;
  }

  private static void makeBusy(Journal journal) {
    for (int i = 0; i <= JournalWriter.BUSY_WRITES; i++) {
      journal.append(FILLER, Durability.MEMORY, Table.NOBODY);
      journal.stepWriter();
    }
  }

  private Journal openIdle(String policy) {
    JournalConfig config = LogOnDisk.config(policy).withSegmentBytes(1 << 20).withNanos(clock::get);
    Journal journal = Journal.openStepped(config, disk);
    journal.replay((_, _) -> {});
    return journal;
  }

  @Test
  void writesWhatIsQuickAndLeavesTheRestToTheJournalsThread() {
    String large = "x".repeat(200_000);
    for (String policy : List.of("none", "interval_ms:20")) {
      Journal journal = open(policy);
      assertThat(written(journal, "first of a segment", "a", "synced", "b", large, "c"))
          .containsSubsequence("a", "b", "c")
          .doesNotContain("synced", large);
      journal.close();
    }
  }

  /** A write that stalls would stop every connection of the loop. */
  @Test
  void writesOnlyWhileTheJournalIsBusy() {
    Journal journal = openIdle("none");
    assertThat(written(journal, "first of a segment", "a", "b")).isEmpty();
    makeBusy(journal);
    assertThat(written(journal, "c")).containsExactly("c");
    clock.addAndGet(Duration.ofMillis(11).toNanos());
    assertThat(written(journal, "d", "e")).isEmpty();
    journal.close();
  }

  @Test
  void aJournalThatHasLongBeenBusyStaysSoThroughAShortPause() {
    Journal journal = open("none");
    makeBusy(journal);
    makeBusy(journal);
    clock.addAndGet(Duration.ofMillis(11).toNanos());
    assertThat(written(journal, "a", "b")).containsExactly("b");
    clock.addAndGet(Duration.ofSeconds(1).toNanos());
    assertThat(written(journal, "c", "d")).isEmpty();
    journal.close();
  }

  @Test
  void leavesRetainedValuesAtQos0ToTheJournalsThread() {
    Journal journal = open("none");
    Message value = Message.builder("on").qos(QoS.AT_MOST_ONCE).build();
    journal.append(
        new LogRecord.TablePut(Tables.RETAINED, "lamp", value), Durability.MEMORY, Table.NOBODY);
    journal.stepEventLoop();
    assertThat(journal.stepWriter()).isTrue();
    journal.close();
  }

  @Test
  void writesNothingWhereConfirmationsWaitForASync() {
    Journal journal = open("always");
    assertThat(written(journal, "a", "b")).isEmpty();
    journal.close();
  }

  @Test
  void writesASettlementOnlyIfThatPrecedesTheNextDelivery() {
    Journal journal = open("none");
    assertThat(written(journal, "a")).containsExactly("a");
    var settle = new LogRecord.Settle(1, 1, 0, 1, List.of());
    for (boolean beforeSending : List.of(true, false)) {
      var answers = new Answers();
      var loop =
          new Loop(1, _ -> journal.append(settle, Durability.MEMORY, answers.listener(0)), _ -> {});
      loop.writesBeforeSending = beforeSending;
      run(List.of(loop));
      assertThat(answers.all()).hasSize(beforeSending ? 1 : 0);
    }
    journal.close();
  }

  @Test
  void losesLittleTimeToASlowDisk() {
    Journal journal = open("none");
    assertThat(written(journal, "a")).containsExactly("a");
    disk.onCall((call, _) -> clock.addAndGet(call.equals("write") ? 6_000_000 : 0));
    assertThat(written(journal, "b", "c", "d", "e")).containsExactly("b", "c");
    disk.onCall((_, _) -> {});
    clock.addAndGet(Duration.ofSeconds(1).toNanos());
    makeBusy(journal);
    assertThat(written(journal, "f")).containsExactly("f");
    journal.close();
  }

  /** The system may hold up a write until the sync is over. */
  @Test
  void doesNotWriteWhileASyncIsUnderWay() {
    Journal journal = open("interval_ms:20");
    assertThat(written(journal, "a")).containsExactly("a");
    var answers = new Answers();
    disk.onCall((call, _) -> {
      if (call.equals("sync")) {
        journal.append(Records.publish(2, "b"), Durability.MEMORY, answers.listener(0));
        journal.stepEventLoop();
        assertThat(answers.all()).isEmpty();
      }
    });
    assertThat(journal.stepSync()).isTrue();
    disk.onCall((_, _) -> {});
    journal.stepEventLoop();
    assertThat(answers.all()).hasSize(1);
    journal.close();
  }

  @Test
  @Tag("expects:journal_full")
  void leavesAFailedWriteToTheJournalsThread() throws IOException {
    Journal journal = open("none");
    assertThat(written(journal, "a")).containsExactly("a");
    disk.freeBytes(10);
    assertThat(written(journal, "refused", "refused too")).isEmpty();
    assertThat(journal.health().healthy()).isFalse();
    journal.close();
    assertThat(LogOnDisk.read(LogOnDisk.config("none"), disk.afterProcessEnd()))
        .filteredOn(text -> !text.equals(FILLER.toString()))
        .containsExactly("a");
  }

  /** Each waits for its answers before it goes on, so that nobody makes up for a lost wake-up. */
  @Test
  @Tag("expects:journal_full")
  void everyAppendIsAnsweredInTheOrderOfTheLogWhoeverWrites() {
    for (int faults : List.of(0, 1)) {
      var device = new MemoryDisk();
      var random = new Random(faults);
      JournalConfig config =
          LogOnDisk.config(faults == 0 ? "none" : "interval_ms:1")
              .withSegmentBytes(32_768)
              .withRetryInterval(Duration.ZERO)
              .withNanos(clock::get);
      Queue<String> stored = new ConcurrentLinkedQueue<>();
      try (Journal journal = LogOnDisk.open(config, device)) {
        device.onCall((call, _) -> {
          if (call.equals("write") && random.nextInt(1_000) < faults) {
            throw new DiskFullException("injected");
          }
        });
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
          threads.add(appending(journal, i, stored));
        }
        // What runs on any other thread is left to the journal's.
        threads.add(new Thread(appending(journal, 3, stored)));
        run(threads);
        device.onCall((_, _) -> {});
      }
      assertThat(stored).hasSizeGreaterThan(ROUNDS);
      assertThat(LogOnDisk.read(config, device)).containsExactlyElementsOf(stored);
    }
  }

  private static Thread appending(Journal journal, int number, Queue<String> stored) {
    var answers = new Semaphore(0);
    return new Loop(
        ROUNDS,
        round -> {
          for (int i = 0; i <= round % 3; i++) {
            LogRecord record = new LogRecord.Settle(number, i, 0, round, List.of());
            journal.append(record, Durability.MEMORY, listener(record, stored, answers));
          }
        },
        round -> await(answers, round % 3 + 1));
  }

  private static MessageLog.AppendListener listener(
      LogRecord record, Queue<String> stored, Semaphore answers) {
    return new MessageLog.AppendListener() {
      @Override
      public void appended(Durability durability) {
        stored.add(LogOnDisk.text(record));
        answers.release();
      }

      @Override
      public void failed(BlipException reason) {
        answers.release();
      }
    };
  }

  private static void await(Semaphore answers, int count) {
    try {
      assertThat(answers.tryAcquire(count, 30, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
