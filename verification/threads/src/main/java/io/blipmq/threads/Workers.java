package io.blipmq.threads;

import io.blipmq.api.EmbeddedOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.ListIterator;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/** Runs programs side by side on real sockets and threads, and collects their failures. */
final class Workers {
  private static final int COUNT = Integer.getInteger("blipmq.workers", 4);
  private static final int MAX_FAILURES = Integer.getInteger("blipmq.failures", 4);
  private static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("blipmq.patience", 30));

  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final AtomicLong programs = new AtomicLong();
  private final AtomicLong messages = new AtomicLong();
  private final ReadWriteLock isolation = new ReentrantReadWriteLock(true);

  /** Programs that run one after another on a new broker. */
  record Round(String name, List<Program> programs, boolean journaled) {}

  /** Runs rounds until there is none for a number, and returns the failures. */
  List<Throwable> run(IntFunction<Optional<Round>> rounds) throws InterruptedException {
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
      if (!IntendedFailure.caused(thrown)) {
        fail("uncaught in " + thread, thrown);
      }
    });
    var next = new AtomicInteger();
    Runnable work =
        () ->
            Stream.generate(() -> rounds.apply(next.getAndIncrement()))
                .takeWhile(round -> round.isPresent() && failures.size() < MAX_FAILURES)
                .forEach(round -> runRound(round.orElseThrow()));
    try {
      for (Thread worker :
          Stream.generate(() -> Thread.ofPlatform().daemon().start(work)).limit(COUNT).toList()) {
        worker.join();
      }
    } finally {
      Thread.setDefaultUncaughtExceptionHandler(before);
    }
    System.out.printf(
        "Java %d: %s programs, %s messages, %d failures%n",
        Runtime.version().feature(), programs, messages, failures.size());
    return List.copyOf(failures);
  }

  private void runRound(Round round) {
    try {
      // A failure may have frozen the site, so the rest of the round gets a new one.
      ListIterator<Program> rest = round.programs().listIterator();
      while (rest.hasNext() && failures.size() < MAX_FAILURES) {
        Path folder = Files.createTempDirectory("blipmq-threads");
        Site site =
            SocketSite.open(
                round.journaled() ? EmbeddedOptions.journaled(folder) : EmbeddedOptions.inMemory());
        boolean passed = runUntilFailure(round.name(), rest, site);
        if (!Thread.ofPlatform().daemon().start(site::close).join(PATIENCE) && passed) {
          fail(round.name(), new AssertionError("a hang while closing the client and the broker"));
        }
        FileSystemUtils.deleteRecursively(folder);
      }
    } catch (IOException | InterruptedException e) {
      fail(round.name(), e);
    }
  }

  private boolean runUntilFailure(String name, ListIterator<Program> rest, Site site)
      throws InterruptedException {
    while (rest.hasNext()) {
      int index = rest.nextIndex();
      Program program = rest.next();
      // The text is the same in every run, so a program keeps its kind of thread in a replay.
      boolean virtual = program.toString().hashCode() % 2 == 0;
      ThreadFactory threads =
          virtual ? Thread.ofVirtual().factory() : Thread.ofPlatform().daemon().factory();
      programs.incrementAndGet();
      messages.addAndGet(program.load().total());
      Lock lock = program.dependsOnOtherPools() ? isolation.writeLock() : isolation.readLock();
      lock.lockInterruptibly();
      try {
        new Execution(program, site, "topic" + index, threads).run(PATIENCE);
      } catch (AssertionError e) {
        fail(name, e);
        return false;
      } finally {
        lock.unlock();
      }
    }
    return true;
  }

  private synchronized void fail(String where, Throwable failure) {
    failures.add(failure);
    System.out.print("FAILED " + where + ": ");
    failure.printStackTrace(System.out);
  }
}
