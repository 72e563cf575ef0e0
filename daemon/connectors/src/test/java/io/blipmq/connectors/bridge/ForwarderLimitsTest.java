package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.LONG;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a forwarder holds, and how its messages end. */
final class ForwarderLimitsTest {
  private static final int MIB = 1 << 20;

  private final BridgeParts parts = new BridgeParts();
  private final List<Incoming> sent = new ArrayList<>();
  private final Forwarder plain = new Forwarder("b", sent::add, parts.counters);
  private final Forwarder congested = new Forwarder("b", new FullSink(), parts.counters);

  private final class FullSink implements Sink {
    @Override
    public void send(Incoming incoming) {
      sent.add(incoming);
    }

    @Override
    public boolean isFull(String topic) {
      return topic.equals("full");
    }

    @Override
    public boolean hasFullTopic() {
      return true;
    }
  }

  @AfterEach
  void close() {
    plain.close();
    congested.close();
    parts.close();
  }

  private Incoming sized(String topic, int bytes, int qos) {
    byte[] payload = new byte[bytes - Message.of("").memoryBytes()];
    return parts.incoming(topic, Message.builder(payload).qos(QoS.of(qos)));
  }

  private static Thread blocked(Forwarder forwarder) {
    Thread source = Thread.ofPlatform().daemon().start(forwarder::awaitRoom);
    await().until(() -> source.getState() == Thread.State.TIMED_WAITING);
    return source;
  }

  @ParameterizedTest
  @CsvSource({"t, 16, too slow", "full, 4, topic is full"})
  void holdsQos0UpToItsLimit(String topic, int mebibytes, String reason) {
    Incoming large = sized(topic, MIB, 0);
    Collections.nCopies(mebibytes, large).forEach(congested::forward);
    assertThat(parts.outcomes).isEmpty();
    congested.forward(sized(topic, 200, 0));
    assertThat(parts.outcomes).singleElement().asString().contains(reason);
    sent.getFirst().settled().run();
    congested.forward(large);
    assertThat(sent).hasSize(mebibytes + 1);
  }

  @Test
  void theSourceWaitsWhileAPrefetchIsInFlight() throws Exception {
    for (int i = 0; i < SubscribeOptions.DEFAULT_PREFETCH; i++) {
      plain.awaitRoom();
      plain.forward(sized("t", 200, 1));
    }
    Thread source = blocked(plain);
    sent.getFirst().settled().run();
    assertThat(source.join(LONG)).isTrue();
    plain.forward(sized("t", 200, 1));
    plain.close();
    plain.awaitRoom();
  }

  @Test
  void eightMebibytesMayWaitBehindAFullTopic() throws Exception {
    for (Incoming one : Collections.nCopies(4_096, sized("full", 2_048, 1))) {
      congested.awaitRoom();
      congested.forward(one);
    }
    Thread source = blocked(congested);
    sent.getFirst().refused().accept("no");
    assertThat(source.join(LONG)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aBarrierWaitsOnlyForEarlierMessages(int qos) {
    plain.forward(sized("t", 200, qos));
    plain.forward(sized("t", 200, qos));
    BooleanSupplier barrier = plain.barrier();
    plain.forward(sized("t", 200, qos));
    sent.get(0).settled().run();
    assertThat(barrier.getAsBoolean()).isFalse();
    sent.get(1).refused().accept("no");
    assertThat(barrier.getAsBoolean()).isTrue();
    assertThat(parts.outcomes).containsExactly("settled", "no");
    assertThat(parts.counters.forwarded().sum()).isOne();
    assertThat(parts.counters.refused().sum()).isOne();
  }

  @Test
  void closingRefusesQos0OnceAndLeavesQos1ToItsSource() {
    plain.forward(sized("t", 200, 0));
    plain.forward(sized("t", 200, 1));
    BooleanSupplier barrier = plain.barrier();
    plain.close();
    assertThat(barrier.getAsBoolean()).isTrue();
    sent.getFirst().settled().run();
    plain.forward(sized("t", 200, 0));
    assertThat(parts.outcomes).hasSize(2).allMatch(reason -> reason.contains("connection ended"));
    assertThat(sent).hasSize(2);
  }

  @Test
  void marksEachMessageAndSkipsThoseThatHaveItsMark() {
    plain.forward(parts.incoming("t", Message.builder("m").delayMillis(5)));
    for (String passed : List.of("ab bc", "a b c")) {
      plain.forward(parts.incoming("t", Message.builder("m").header(Forwarder.PASSED, passed)));
    }
    assertThat(sent)
        .extracting(one -> one.message().headers().getOrNull(Forwarder.PASSED))
        .containsExactly("b", "ab bc b");
    assertThat(sent.getFirst().message().delayMillis()).isZero();
    assertThat(parts.outcomes).containsExactly("settled");
    assertThat(parts.counters.forwarded().sum()).isZero();
  }
}
