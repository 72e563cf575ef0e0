package io.blipmq.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Consumer;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.Topic;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A program can pass on a message that it has received, and changes only what it names. */
public abstract class ForwardingContract extends BrokerContract {
  private long publishInEveryWay(Message message) throws InterruptedException {
    Topic lines = blip.topic("lines");
    lines.publish(message);
    lines.publishAsync(message).join();
    lines.tryPublish(message);
    lines.tryPublishAsync(message).join();
    lines.publishBatch(List.of(message)).join();
    return blip.topics().describe("lines").partitions().getFirst().published();
  }

  @Test
  void aGeneratedIdMakesNoDuplicate() throws InterruptedException {
    assertThat(publishInEveryWay(Message.builder("hat").dedupId("blip-auto-1f").build()))
        .isEqualTo(5);
  }

  @Test
  void theProgramsOwnIdStillDoes() throws InterruptedException {
    assertThat(publishInEveryWay(Message.builder("hat").dedupId("order-7").build())).isOne();
  }

  @Test
  void aDelayThatHasPassedIsNotRepeated() throws InterruptedException {
    Message reminder = Message.builder("pay").delay(Duration.ofMillis(50)).build();
    Consumer due = blip.subscribe("reminders", "router");
    Consumer mail = blip.subscribe("mail", "sender");
    blip.publish("reminders", reminder);
    Message received = next(due).message();

    blip.publish("mail", received);
    blip.publish("mail", received.toBuilder().header("round", "2").build());
    blip.publish("mail", received.toBuilder().delay(Duration.ofMillis(60)).build());
    blip.publish("mail", reminder);

    assertThat(List.of(next(mail), next(mail), next(mail), next(mail)))
        .extracting(one -> one.message().delayMillis())
        .containsExactlyInAnyOrder(0L, 0L, 60L, 50L);
  }

  @Test
  void changingOneSettingOfAGroupKeepsTheOthers() {
    blip.subscribe("t", "g").close();
    blip.topics().alterGroup("t", "g", GroupSettings.unchanged().withMaxRetries(7));

    blip.topics().alterGroup("t", "g", GroupSettings.defaults().withRateLimit(5, LONG));

    assertThat(blip.topics().groupSettings("t", "g").maxRetries()).contains(7);
  }
}
