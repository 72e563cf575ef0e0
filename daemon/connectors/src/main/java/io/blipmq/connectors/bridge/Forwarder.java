package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BridgeHost;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Marks and counts messages, and passes them to a sink. Skips messages that have already crossed
 * this bridge. Any thread.
 *
 * <p>At QoS 1, the source's prefetch or {@link #awaitRoom} bounds its memory. QoS 0 has no
 * backpressure, so it drops such messages while {@value #MAX_HELD_BYTES} bytes are in flight. Their
 * source does not redeliver them, so it also refuses those that are in flight when it is closed.
 */
final class Forwarder {
  /** The header that lists the bridges a message has crossed, separated by spaces. */
  static final String PASSED = BridgeHost.PASSED;

  /** The prefetch for a source that {@link #awaitRoom} limits. */
  static final int MAX_PREFETCH = 1 << 16;

  private static final int MAX_HELD_BYTES = 16 << 20;

  /** While a topic is full, this much may wait for it, so that other topics can pass. */
  private static final int MAX_FULL_TOPIC_BYTES = 8 << 20;

  /** How often a wait for room checks whether a topic has become full. */
  private static final long CHECK_NANOS = 100_000_000;

  private static final String BROKEN = "the connection ended while it was under way at QoS 0";

  private final String bridge;
  private final Sink sink;
  private final Counters counters;
  private final AtomicLong heldBytes = new AtomicLong();
  private final AtomicInteger heldAtLeastOnce = new AtomicInteger();
  private final Set<Held> heldAtMostOnce = ConcurrentHashMap.newKeySet();
  private final Set<Held> uncounted = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Thread waiter;
  private volatile boolean closed;

  /** The counts of one direction, over all connections. Any thread. */
  record Counters(LongAdder forwarded, LongAdder refused) {
    Counters() {
      this(new LongAdder(), new LongAdder());
    }
  }

  Forwarder(String bridge, Sink sink, Counters counters) {
    this.bridge = bridge;
    this.sink = sink;
    this.counters = counters;
  }

  void forward(Incoming incoming) {
    Message message = incoming.message();
    if (hasCrossed(message, bridge)) {
      incoming.settled().run();
      return;
    }
    Held held = new Held(incoming);
    uncounted.add(held);
    long bytes = heldBytes.addAndGet(message.memoryBytes());
    if (message.qos() == QoS.AT_LEAST_ONCE) {
      heldAtLeastOnce.incrementAndGet();
    } else if (!admit(held, bytes)) {
      return;
    }
    Message marked;
    try {
      marked = marked(message, bridge).build();
    } catch (BlipException e) {
      held.refuse(String.valueOf(e.getMessage()));
      return;
    }
    sink.send(incoming.with(marked, held::settle, held::refuse));
  }

  /**
   * Returns a message as it leaves a bridge. Its delay has already passed at the source, and its
   * sender, which the target cannot verify, is left out.
   */
  static Message.Builder marked(Message message, String bridge) {
    String passed = message.headers().getOrNull(PASSED);
    Headers headers = message.headers();
    for (Headers.Header header : message.headers()) {
      if (Message.SENDER.equalsIgnoreCase(header.name())) {
        headers = headers.without(header.name());
      }
    }
    return message.toBuilder()
        .headers(headers)
        .delayMillis(0)
        .header(PASSED, passed == null ? bridge : passed + " " + bridge);
  }

  /** Returns a test for whether the messages that are in flight now have all been counted. */
  BooleanSupplier barrier() {
    Set<Held> awaited = new HashSet<>(uncounted);
    return () -> {
      // After a close, the source redelivers QoS 1 messages to the next forwarder.
      awaited.removeIf(held ->
          !uncounted.contains(held)
              || (closed && held.incoming.message().qos() == QoS.AT_LEAST_ONCE));
      return awaited.isEmpty();
    };
  }

  static boolean hasCrossed(Message message, String bridge) {
    String passed = message.headers().getOrNull(PASSED);
    return passed != null && List.of(passed.split(" ", -1)).contains(bridge);
  }

  /** Returns whether a QoS 0 message may go; otherwise refuses it. */
  private boolean admit(Held held, long bytes) {
    heldAtMostOnce.add(held);
    if (closed) {
      held.refuse(BROKEN);
    } else if (bytes > MAX_HELD_BYTES) {
      held.refuse("the other broker is too slow for QoS 0");
    } else if (bytes > MAX_FULL_TOPIC_BYTES / 2 && sink.isFull(held.incoming.topic())) {
      held.refuse("its topic is full, and it has QoS 0");
    } else {
      return true;
    }
    return false;
  }

  /** Waits until the source may hand over another message. One thread. */
  void awaitRoom() {
    while (!closed && !hasRoom()) {
      waiter = Thread.currentThread();
      if (!hasRoom()) {
        LockSupport.parkNanos(CHECK_NANOS);
      }
      waiter = null;
    }
  }

  private boolean hasRoom() {
    return heldAtLeastOnce.get() < SubscribeOptions.DEFAULT_PREFETCH
        || (heldBytes.get() < MAX_FULL_TOPIC_BYTES && sink.hasFullTopic());
  }

  /** Refuses the QoS 0 messages in flight, and all later ones. */
  void close() {
    closed = true;
    heldAtMostOnce.forEach(held -> held.refuse(BROKEN));
  }

  /** A message in flight. */
  private final class Held {
    final Incoming incoming;

    Held(Incoming incoming) {
      this.incoming = incoming;
    }

    void settle() {
      if (release()) {
        incoming.settled().run();
        counters.forwarded().increment();
        uncounted.remove(this);
      }
    }

    void refuse(String reason) {
      if (release()) {
        incoming.refused().accept(reason);
        counters.refused().increment();
        uncounted.remove(this);
      }
    }

    /** Returns false if closing has refused the message already. */
    private boolean release() {
      if (incoming.message().qos() == QoS.AT_LEAST_ONCE) {
        heldAtLeastOnce.decrementAndGet();
      } else if (!heldAtMostOnce.remove(this)) {
        return false;
      }
      heldBytes.addAndGet(-incoming.message().memoryBytes());
      Thread waiting = waiter;
      if (waiting != null) {
        LockSupport.unpark(waiting);
      }
      return true;
    }
  }
}
