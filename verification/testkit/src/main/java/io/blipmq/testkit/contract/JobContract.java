package io.blipmq.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Headers;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The guarantees for workers, which embedded and remote brokers must both keep. */
public abstract class JobContract extends BrokerContract {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private Headers deadLetter() throws InterruptedException {
    try (Consumer letters = blip.subscribe("$dlq/t/g", SubscribeOptions.group("check"))) {
      return next(letters).headers();
    }
  }

  @Test
  void aDeadLetterHasTheListenersExceptionCutToItsLimit() throws InterruptedException {
    ListenOptions quiet = ListenOptions.inTurn().withFailures((_, _) -> {});
    try (Consumer one = blip.subscribe("t", GROUP.withMaxRetries(0));
        Listening _ =
            one.listen(
                task -> Thread.ofVirtual().start(task),
                quiet,
                _ -> {
                  throw new IllegalStateException("no such customer " + "x".repeat(100_000));
                })) {
      blip.topic("t").publish("a");
      Headers letter = deadLetter();
      assertThat(letter.get("blip-dead-reason")).contains("max-retries");
      assertThat(letter.get("blip-dead-cause")).contains("failed");
      assertThat(letter.get("blip-dead-detail").orElseThrow())
          .startsWith("java.lang.IllegalStateException: no such customer")
          .hasSize(Consumer.MAX_REASON_LENGTH);
    }
  }

  @Test
  void aRejectionHasItsReason() throws InterruptedException {
    try (Consumer one = blip.subscribe("t", GROUP)) {
      blip.topic("t").publish("a");
      one.reject(next(one), "größe fehlt");
      assertThat(deadLetter().get("blip-dead-detail")).contains("größe fehlt");
    }
  }

  @Test
  void settingsAreStoredChangedAndReset() {
    blip.subscribe("t", GROUP.withAckDeadline(Duration.ofMinutes(2))).close();
    blip.subscribe("t", GROUP).close();
    blip.topics().alterGroup("t", "g", GroupSettings.unchanged().withMaxRetries(10));
    assertThat(blip.topics().groupSettings("t", "g").toMap())
        .isEqualTo(
            Map.of(
                "ack_deadline_ms",
                "120000",
                "max_retries",
                "10",
                "retry_backoff_ms",
                "100",
                "max_lost_workers",
                "3"));
    blip.topics().alterGroup("t", "g", GroupSettings.defaults());
    blip.topics().alterGroup("t", "g", GroupSettings.unchanged().withMaxLostWorkers(0));
    assertThat(blip.topics().groupSettings("t", "g").toMap())
        .isEqualTo(
            Map.of(
                "ack_deadline_ms",
                "30000",
                "max_retries",
                "20",
                "retry_backoff_ms",
                "100",
                "max_lost_workers",
                "0"));
    assertThatThrownBy(() -> blip.topics().groupSettings("t", "other"))
        .isInstanceOf(BlipException.SubscriptionNotFound.class);
  }

  @Test
  void aFilterBelongsToItsGroupUntilItIsAltered() throws InterruptedException {
    String eu = "key == 'eu'";
    String us = "key == 'us'";
    blip.subscribe("t", GROUP.withFilter(eu)).close();
    assertThatThrownBy(() -> blip.subscribe("t", GROUP.withFilter(us)))
        .isInstanceOf(BlipException.Conflict.class);
    blip.topics().alterGroup("t", "g", GroupSettings.defaults());
    assertThat(blip.topics().groupSettings("t", "g").filter()).contains(eu);

    blip.topics().alterGroup("t", "g", GroupSettings.unchanged().withFilter(us));
    blip.topic("t").publish(Message.builder("skipped").key("eu").build());
    blip.topic("t").publish(Message.builder("wanted").key("us").build());
    try (Consumer one = blip.subscribe("t", GROUP)) {
      assertThat(next(one).text()).isEqualTo("wanted");
    }
    blip.topics().alterGroup("t", "g", GroupSettings.unchanged().withFilter(""));
    assertThat(blip.topics().groupSettings("t", "g").filter()).isEmpty();
  }

  @Test
  void onlyWhatIsInFlightCanBeExtended() throws InterruptedException {
    try (Consumer one = blip.subscribe("t", GROUP)) {
      blip.topic("t").publish("a");
      Delivery delivery = next(one);
      one.extend(delivery, Duration.ofHours(1)).join();
      assertThat(cause(one.extend(delivery, Duration.ZERO)))
          .isInstanceOf(BlipException.InvalidRequest.class);
      one.ack(delivery);
      assertThat(cause(one.extend(delivery, Duration.ofHours(1))))
          .isInstanceOf(BlipException.InvalidRequest.class);
    }
  }

  @Test
  void urgentMessagesComeFirst() throws InterruptedException {
    publish(blip.topic("jobs/other"), "o1", "o2");
    publish(blip.topic("jobs/normal"), "n1", "n2");
    publish(blip.topic("jobs/urgent"), "u1", "u2");
    List<String> order = new ArrayList<>();
    try (Consumer one =
        blip.subscribe("jobs/+", GROUP.withPriority("jobs/urgent", "jobs/normal"))) {
      for (int i = 0; i < 6; i++) {
        Delivery delivery = next(one);
        order.add(delivery.text());
        one.ack(delivery);
      }
    }
    assertThat(order).containsExactly("u1", "u2", "n1", "n2", "o1", "o2");
    assertThatThrownBy(() -> blip.subscribe("jobs/+", GROUP.withPriority("mail")))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("mail");
  }

  @Test
  void aKeyKeepsItsOrderThroughAFailureOneAtATime() throws InterruptedException {
    for (int i = 0; i < 30; i++) {
      blip.topic("t").publish(Message.builder("%02d".formatted(i)).key("k").build());
    }
    List<String> handled = new ArrayList<>();
    Set<String> failed = new HashSet<>();
    try (Consumer one = blip.subscribe("t", GROUP.withRetryBackoff(Duration.ofMillis(1)))) {
      while (handled.size() < 30) {
        Delivery delivery = next(one);
        if (delivery.offset() % 3 == 0 && failed.add(delivery.text())) {
          one.nack(delivery);
        } else {
          handled.add(delivery.text());
          one.ack(delivery);
        }
      }
    }
    assertThat(handled).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void aConsumerWithALimitGoesOnAfterASeek() throws InterruptedException {
    publish(blip.topic("t"), "a", "b", "c");
    try (Consumer one =
        blip.subscribe(
            "t", SubscribeOptions.unnamed().from(new StartPosition.Earliest()).withLimit(3))) {
      assertThat(next(one).text()).isEqualTo("a");
      one.seek(new StartPosition.Earliest()).join();
      assertThat(next(one).text()).isEqualTo("a");
    }
  }

  @Test
  void aSeekDropsWhatWasFetchedAheadAtMostOnce() throws InterruptedException {
    publish(blip.topic("t"), "a", "b", "c");
    try (Consumer one =
        blip.subscribe(
            "t",
            SubscribeOptions.unnamed()
                .from(new StartPosition.Earliest())
                .withQos(QoS.AT_MOST_ONCE))) {
      assertThat(next(one).text()).isEqualTo("a");
      one.seek(new StartPosition.Offset(2)).join();
      assertThat(next(one).text()).isEqualTo("c");
    }
  }
}
