package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hands messages to a sink, those of one topic and key in order: while some of them are on their
 * way, the next ones gather and follow together. If the sink fails, nothing follows, and the
 * messages stay with the broker that they come from. Any thread.
 *
 * <p>At QoS 1 it gets no more than its source gives out unsettled. At QoS 0, where nothing holds
 * the source back, it leaves out what comes while {@value #MOST_HELD_BYTES} bytes are on their way.
 */
final class Forwarder {
  /** The names of the bridges that a message has passed, with spaces between them. */
  static final String PASSED = "blip-bridges";

  private static final int MOST_MESSAGES = 256;
  private static final int MOST_BYTES = 256 << 10;
  private static final int MOST_HELD_BYTES = 16 << 20;

  private final String bridge;
  private final Sink sink;
  private final Consumer<Throwable> failed;
  private final Tally tally;
  private final ReentrantLock lock = new ReentrantLock();

  /** Those of which something is on its way. */
  private final Map<Order, Lane> busy = new HashMap<>();

  /** The memory of all messages that are waiting or on their way. */
  private final AtomicLong held = new AtomicLong();

  private boolean over;

  /** What keeps its order. */
  private record Order(String topic, @Nullable String key) {}

  /** What forwarders have done, one after the other. Any thread. */
  record Tally(LongAdder forwarded, LongAdder refused) {
    Tally() {
      this(new LongAdder(), new LongAdder());
    }
  }

  private static final class Lane {
    final ArrayDeque<Incoming> waiting = new ArrayDeque<>();

    /** How many of them go one by one, because one among them was refused. */
    int alone;
  }

  /** Tells of the first failure, after which it forwards nothing. */
  Forwarder(String bridge, Sink sink, Tally tally, Consumer<Throwable> failed) {
    this.bridge = bridge;
    this.sink = sink;
    this.tally = tally;
    this.failed = failed;
  }

  void forward(Incoming incoming) {
    if (hasPassed(incoming.message().headers())) {
      incoming.settled().run();
      return;
    }
    int bytes = incoming.message().memoryBytes();
    if (held.addAndGet(bytes) > MOST_HELD_BYTES && incoming.message().qos() == QoS.AT_MOST_ONCE) {
      refuse(incoming, "the other broker is too slow for QoS 0");
      return;
    }
    Order order = new Order(incoming.topic(), incoming.message().keyOrNull());
    lock.lock();
    try {
      Lane lane = busy.get(order);
      if (over || lane != null) {
        if (lane != null) {
          lane.waiting.add(incoming);
        }
        return;
      }
      busy.put(order, new Lane());
    } finally {
      lock.unlock();
    }
    send(order, List.of(incoming));
  }

  private boolean hasPassed(Headers headers) {
    String passed = headers.getOrNull(PASSED);
    return passed != null && List.of(passed.split(" ", -1)).contains(bridge);
  }

  private Message marked(Message message) {
    String passed = message.headers().getOrNull(PASSED);
    // Its delay is over: it has been delivered.
    return message.toBuilder()
        .delayMillis(0)
        .header(PASSED, passed == null ? bridge : passed + " " + bridge)
        .build();
  }

  private void send(Order order, List<Incoming> run) {
    CompletableFuture<?> sent;
    try {
      sent = sink.send(order.topic(), run.stream().map(each -> marked(each.message())).toList());
    } catch (BlipException e) {
      sent = CompletableFuture.failedFuture(e);
    }
    var ignored = sent.whenComplete((done, thrown) -> sent(order, run, thrown));
  }

  private void sent(Order order, List<Incoming> run, @Nullable Throwable thrown) {
    Throwable reason =
        thrown instanceof CompletionException && thrown.getCause() != null
            ? thrown.getCause()
            : thrown;
    if (reason == null) {
      tally.forwarded().add(run.size());
      run.forEach(each -> {
        held.addAndGet(-each.message().memoryBytes());
        each.settled().run();
      });
    } else if (!isForGood(reason)) {
      stop(reason);
      return;
    } else if (run.size() == 1) {
      refuse(run.getFirst(), String.valueOf(reason.getMessage()));
    } else {
      oneByOne(order, run);
    }
    List<Incoming> next = next(order);
    if (!next.isEmpty()) {
      send(order, next);
    }
  }

  private void refuse(Incoming incoming, String reason) {
    held.addAndGet(-incoming.message().memoryBytes());
    tally.refused().increment();
    incoming.refused().accept(reason);
  }

  /** Whether the same message would be refused again. */
  private static boolean isForGood(Throwable reason) {
    return reason instanceof BlipException blip
        && switch (blip.code()) {
          case INVALID_REQUEST, NOT_PERMITTED, TOPIC_NOT_FOUND, TOO_LARGE, BAD_PAYLOAD -> true;
          default -> false;
        };
  }

  private void stop(Throwable reason) {
    lock.lock();
    try {
      if (over) {
        return;
      }
      over = true;
      busy.clear();
    } finally {
      lock.unlock();
    }
    failed.accept(reason);
  }

  private void oneByOne(Order order, List<Incoming> run) {
    lock.lock();
    try {
      Lane lane = busy.get(order);
      if (lane != null) {
        run.reversed().forEach(lane.waiting::addFirst);
        lane.alone += run.size();
      }
    } finally {
      lock.unlock();
    }
  }

  /** What follows, of one QoS; if there is nothing, the next message goes at once. */
  private List<Incoming> next(Order order) {
    List<Incoming> run = new ArrayList<>();
    lock.lock();
    try {
      Lane lane = busy.get(order);
      if (lane == null || over) {
        return run;
      }
      int most = lane.alone > 0 ? 1 : MOST_MESSAGES;
      int bytes = 0;
      Incoming first = lane.waiting.peek();
      for (Incoming each = first; each != null && first != null; each = lane.waiting.peek()) {
        bytes += each.message().memoryBytes();
        boolean fits = run.size() < most && bytes <= MOST_BYTES;
        if (!run.isEmpty() && (!fits || each.message().qos() != first.message().qos())) {
          break;
        }
        run.add(lane.waiting.remove());
      }
      lane.alone = Math.max(0, lane.alone - run.size());
      if (run.isEmpty()) {
        busy.remove(order);
      }
      return run;
    } finally {
      lock.unlock();
    }
  }
}
