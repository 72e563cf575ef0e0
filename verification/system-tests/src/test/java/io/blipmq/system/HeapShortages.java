package io.blipmq.system;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * A program that fills its own heap again and again while its broker or client is at work. After
 * each shortage, all delayed messages and a backlog must arrive, or a call must fail with the
 * cause. The arguments are a journal's folder or an address, and the number of shortages.
 */
final class HeapShortages {
  private static final Duration PATIENCE = Duration.ofSeconds(45);
  private static final int DELAYED = 40;

  /** This is several times what a subscription keeps in memory. */
  private static final int BACKLOG = 200;

  private static final int PAYLOAD_BYTES = 8 << 10;
  private static final long SHORTAGE_NANOS = 100_000_000;

  private final BlipMQ mq;
  private final Set<String> heard = ConcurrentHashMap.newKeySet();
  private final Listening listening;
  private volatile Object[] held;

  private HeapShortages(String place) {
    mq =
        place.startsWith("/")
            ? BlipMQ.open(EmbeddedOptions.journaled(Path.of(place)).withMemoryLimitBytes(8 << 20))
            : BlipMQ.connect(place);
    listening =
        mq.subscribe(
                "reminders", SubscribeOptions.group("g").withAckDeadline(Duration.ofSeconds(2)))
            .listen(delivery -> heard.add(delivery.message().text()));
  }

  public static void main(String[] args) throws InterruptedException {
    // Loading this class would fail while the heap is full.
    LockSupport.parkNanos(1);
    int failed = 0;
    HeapShortages program = new HeapShortages(args[0]);
    for (int round = 0; round < Integer.parseInt(args[1]); round++) {
      try {
        program.liveThrough(round);
      } catch (BlipException | ExecutionException e) {
        if (!namesShortage(e)) {
          throw new AssertionError("round " + round + " failed without the cause", e);
        }
        System.out.println("round " + round + " failed with the cause: " + e);
        failed++;
        program.mq.close();
        program = new HeapShortages(args[0]);
      }
    }
    program.mq.close();
    System.out.println("never silent; failed with the cause " + failed + " times");
  }

  private static boolean namesShortage(Throwable failure) {
    String text = String.valueOf(failure);
    return text.contains("OutOfMemoryError")
        || text.contains("Java heap space")
        || (failure.getCause() != null && namesShortage(failure.getCause()));
  }

  private void liveThrough(int round) throws InterruptedException, ExecutionException {
    String topic = "backlog/" + round;
    SubscribeOptions group = SubscribeOptions.group("g").withAckDeadline(Duration.ofSeconds(2));
    mq.subscribe(topic, group).close();
    for (int i = 0; i < BACKLOG; i++) {
      mq.publish(topic, Message.of(new byte[PAYLOAD_BYTES]));
    }
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < DELAYED; i++) {
      expected.add(remind(round + "/" + i, 1 + 15 * i));
    }
    try (Consumer backlog = mq.subscribe(topic, group)) {
      fillHeap();
      expected.add(remind(round + "/after", 50));
      drain(backlog);
    }
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!heard.containsAll(expected)) {
      try {
        listening.ended().get(10, TimeUnit.MILLISECONDS);
        throw new AssertionError("the listener ended without a cause");
      } catch (TimeoutException e) {
        if (System.nanoTime() - end > 0) {
          expected.removeAll(heard);
          throw new AssertionError(
              "these delayed messages never arrived: " + expected + "; " + mq.stats(), e);
        }
      }
    }
  }

  private String remind(String text, int delayMillis) throws InterruptedException {
    mq.publish("reminders", Message.builder(text).delayMillis(delayMillis).build());
    return text;
  }

  private static void drain(Consumer backlog) throws InterruptedException {
    BitSet got = new BitSet();
    while (got.cardinality() < BACKLOG) {
      Delivery delivery =
          backlog
              .receive(PATIENCE)
              .orElseThrow(() -> new AssertionError("the backlog stopped after " + got));
      got.set((int) delivery.offset());
      backlog.ack(delivery);
    }
  }

  /** Keeps the heap full for a moment, so that the other threads meet the shortage too. */
  private void fillHeap() {

    for (int size = 1 << 16; size > 0; size /= 16) {
      try {
        while (true) {
          Object[] more = new Object[size];
          more[0] = held;
          held = more;
        }
      } catch (OutOfMemoryError full) {
        // Smaller arrays may still fit.
      }
    }
    LockSupport.parkNanos(SHORTAGE_NANOS);
    held = null;
  }
}
