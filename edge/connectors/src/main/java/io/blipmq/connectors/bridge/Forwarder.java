package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Marks and counts messages, and hands them to a sink. Skips those that have passed this bridge
 * before. Any thread.
 *
 * <p>At QoS 1 it gets no more than its source gives out unsettled. At QoS 0, where nothing holds
 * the source back, it drops what comes while {@value #MAX_HELD_BYTES} bytes are on their way.
 */
final class Forwarder {
  /** The names of the bridges that a message has passed, with spaces between them. */
  static final String PASSED = "blip-bridges";

  private static final int MAX_HELD_BYTES = 16 << 20;

  private final String bridge;
  private final Sink sink;
  private final Tally tally;
  private final AtomicLong heldBytes = new AtomicLong();

  /** The counts of one direction, over all connections. Any thread. */
  record Tally(LongAdder forwarded, LongAdder refused) {
    Tally() {
      this(new LongAdder(), new LongAdder());
    }
  }

  Forwarder(String bridge, Sink sink, Tally tally) {
    this.bridge = bridge;
    this.sink = sink;
    this.tally = tally;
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
      // Its delay is over: it has been delivered.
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
    tally.forwarded().increment();
  }

  private void refuse(Incoming incoming, String reason) {
    heldBytes.addAndGet(-incoming.message().memoryBytes());
    incoming.refused().accept(reason);
    tally.refused().increment();
  }
}
