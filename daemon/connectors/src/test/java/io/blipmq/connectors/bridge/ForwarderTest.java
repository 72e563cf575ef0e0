package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ForwarderTest {
  private final List<Incoming> sent = new ArrayList<>();
  private final Forwarder.Counters counters = new Forwarder.Counters();
  private int settled;
  private int refused;

  private final Forwarder forwarder = new Forwarder("b", sent::add, counters);

  private void forward(QoS qos) {
    Message message = Message.builder(new byte[1 << 20]).qos(qos).build();
    forwarder.forward(new Incoming("t", message, message, () -> settled++, reason -> refused++));
  }

  @Test
  void aMessageLeavesItsSenderBehind() {
    Message sent =
        Message.builder("x").header(Message.SENDER, "a").header("BLIP-Sender", "b").build();

    assertThat(Forwarder.marked(sent, "edge").build().headers().toMap())
        .containsOnlyKeys(Forwarder.PASSED);
  }

  @Test
  void leavesOutWhatIsTooMuchAtQos0AndNothingAtQos1() {
    for (int i = 0; i < 20; i++) {
      forward(QoS.AT_MOST_ONCE);
    }
    assertThat(refused).isEqualTo(5);
    forward(QoS.AT_LEAST_ONCE);
    sent.forEach(each -> each.settled().run());
    assertThat(sent)
        .extracting(Incoming::message)
        .hasSize(16)
        .last()
        .returns(QoS.AT_LEAST_ONCE, Message::qos);
    assertThat(settled).isEqualTo(16);

    forward(QoS.AT_MOST_ONCE);
    assertThat(refused).isEqualTo(5);
    assertThat(counters.refused().sum()).isEqualTo(5);
  }
}
