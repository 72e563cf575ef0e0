package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Marks and counts messages, and passes them to a sink. Skips messages that have already crossed
 * this bridge. Any thread.
 *
 * <p>At QoS 1, the source's prefetch bounds its memory. QoS 0 has no backpressure, so it drops such
 * messages while {@value #MAX_HELD_BYTES} bytes are in flight.
 */
final class Forwarder {
  /** The header that lists the bridges a message has crossed, separated by spaces. */
  static final String PASSED = "blip-bridges";

  private static final int MAX_HELD_BYTES = 16 << 20;

  private final String bridge;
  private final Sink sink;
  private final Counters counters;
  private final AtomicLong heldBytes = new AtomicLong();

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
    String passed = message.headers().getOrNull(PASSED);
    if (passed != null && List.of(passed.split(" ", -1)).contains(bridge)) {
      incoming.settled().run();
      return;
    }
    if (heldBytes.addAndGet(message.memoryBytes()) > MAX_HELD_BYTES
        && message.qos() == QoS.AT_MOST_ONCE) {
      refuse(incoming, "the other broker is too slow for QoS 0");
      return;
    }
    Message marked;
    try {
      // The delay has already passed at the source.
      marked =
          message.toBuilder()
              .delayMillis(0)
              .header(PASSED, passed == null ? bridge : passed + " " + bridge)
              .build();
    } catch (BlipException e) {
      refuse(incoming, String.valueOf(e.getMessage()));
      return;
    }
    sink.send(
        new Incoming(
            incoming.topic(),
            marked,
            incoming.id(),
            () -> settle(incoming),
            reason -> refuse(incoming, reason)));
  }

  private void settle(Incoming incoming) {
    heldBytes.addAndGet(-incoming.message().memoryBytes());
    incoming.settled().run();
    counters.forwarded().increment();
  }

  private void refuse(Incoming incoming, String reason) {
    heldBytes.addAndGet(-incoming.message().memoryBytes());
    incoming.refused().accept(reason);
    counters.refused().increment();
  }
}
