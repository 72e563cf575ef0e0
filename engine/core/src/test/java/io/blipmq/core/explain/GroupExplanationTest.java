package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What is said of a group and of the memory. */
final class GroupExplanationTest {
  private final Engine engine = Engine.journaled();

  private List<Finding> group() {
    return engine.broker.explainer().group("orders", "billing").findings();
  }

  @Test
  void aGroupThatHasEverythingIsUpToDate() {
    var reader = engine.reader("orders", SubscribeOptions.group("billing"));
    engine.publish("orders", "a");
    reader.ackAll(reader.poll());
    assertThat(group()).extracting(Finding::code).containsExactly("group-up-to-date", "consumer");
  }

  @Test
  void aBusyGroupSaysWhoHasWhat() {
    var reader = engine.reader("orders", SubscribeOptions.group("billing").withPrefetch(2));
    reader.consumer.peer(() -> "10.0.0.7:1234");
    for (int i = 0; i < 5; i++) {
      engine.publish("orders", "m");
    }
    reader.poll();
    engine.advance(Duration.ofSeconds(10));
    assertThat(group()).extracting(Finding::code).containsExactly("group-busy", "consumer");
    assertThat(group().getFirst().why()).startsWith("5 messages are waiting.");
    assertThat(group().getLast().title())
        .isEqualTo("10.0.0.7:1234 holds 2 unacknowledged messages");
    assertThat(group().getLast().why())
        .isEqualTo(
            "It has held the oldest for 10 seconds, and will receive no more until it settles"
                + " some.");
  }

  @Test
  void aConsumerThatAsksForNothingBecomesAProblem() {
    engine.reader("orders", SubscribeOptions.group("billing")).close();
    engine.advance(Duration.ofHours(1));
    var reader = engine.reader("orders", SubscribeOptions.group("billing").withPrefetch(1));
    engine.publish("orders", "a");
    engine.publish("orders", "b");
    assertThat(engine.broker.explainer().broker().findings()).isEmpty();
    engine.advance(Duration.ofMinutes(5));
    reader.ackAll(reader.poll());
    assertThat(group().getFirst().code()).isEqualTo("group-not-asking");
    assertThat(engine.broker.explainer().broker().findings()).isEmpty();

    engine.advance(Duration.ofMinutes(2));
    reader.poll();
    assertThat(engine.broker.explainer().broker().findings())
        .extracting(Finding::why)
        .containsExactly(
            "1 message is waiting. Its consumers are connected, but hold none and have asked for"
                + " none for 2 minutes.");
    assertThat(group().getLast().why()).endsWith("and asks for no more.");
  }

  @Test
  void aGroupWhoseAttemptsAllFailIsNotMakingProgress() {
    var reader = engine.reader("orders", SubscribeOptions.group("billing").withMaxRetries(20));
    engine.publish("orders", "a");
    engine.publish("orders", "b");
    for (int failures = 1; failures <= 4; failures++) {
      engine.advance(Duration.ofMinutes(5));
      reader.poll().forEach(got -> reader.nack(got, 300_000));

      assertThat(group().getFirst().code()).isEqualTo("group-retrying");
      assertThat(engine.broker.explainer().broker().findings())
          .extracting(Finding::code)
          .isEqualTo(failures < 4 ? List.of() : List.of("group-retrying"));
    }
    assertThat(group().getFirst().why())
        .isEqualTo(
            "2 messages are waiting. The group will retry 2 messages, starting in 5 minutes, after"
                + " up to 4 failed attempts.");

    engine.advance(Duration.ofMinutes(6));
    reader.ackAll(reader.poll());
    assertThat(group().getFirst().code()).isEqualTo("group-up-to-date");
  }

  @Test
  void oneRetryAmongManyMessagesIsStillProgress() {
    for (int i = 0; i < 5; i++) {
      engine.publish("orders", "m");
    }
    var request = request();
    request.nack(request.poll().getFirst(), 300_000);
    request.close();

    assertThat(group().getFirst().code()).isEqualTo("group-moving");
  }

  /** Receives one message as a request over HTTP does. */
  private Engine.Reader request() {
    var reader = engine.reader("orders", SubscribeOptions.group("billing").withPrefetch(1));
    reader.consumer.forOneRequest();
    return reader;
  }

  @Test
  void aHealthyGroupOfRequestsHasOneCauseBetweenThemToo() {
    for (int i = 0; i < 20; i++) {
      engine.publish("orders", "m");
    }
    for (int i = 0; i < 10; i++) {
      var request = request();
      var got = request.poll();
      assertThat(group().getFirst().code()).isEqualTo("group-moving");
      request.ackAll(got);
      request.close();
      engine.advance(Duration.ofSeconds(20));
      assertThat(group().getFirst().code()).isEqualTo("group-moving");
    }

    engine.advance(Duration.ofMinutes(1));
    assertThat(group().getFirst().code()).isEqualTo("group-without-consumers");
  }

  @Test
  void aRequestThatHoldsItsMessageForMinutesIsNotProgress() {
    engine.publish("orders", "m");
    var options = SubscribeOptions.group("billing").withAckDeadline(Duration.ofHours(1));
    var request = engine.reader("orders", options);
    request.consumer.forOneRequest();
    request.poll();
    engine.advance(Duration.ofMinutes(5));

    assertThat(group().getFirst().title())
        .isEqualTo("Group \"billing\" of \"orders\" has held a message for 5 minutes");
  }

  @Test
  void requestsThatNeverAcknowledgeAreStuckBetweenThemToo() {
    List<Engine.Reader> requests = new ArrayList<>();
    for (int i = 0; i < 7; i++) {
      engine.publish("orders", "m");
      requests.add(request());
      requests.getLast().poll();
    }
    assertThat(group())
        .extracting(Finding::title)
        .containsExactly(
            "Group \"billing\" of \"orders\" is making progress",
            "7 consumers hold 7 unacknowledged messages");

    engine.advance(Duration.ofSeconds(31));
    requests.forEach(Engine.Reader::close);

    assertThat(group()).extracting(Finding::code).containsExactly("group-stuck");
    assertThat(group().getFirst().remedy()).contains("acknowledge their messages");
    assertThat(request().poll()).isEmpty();
    assertThat(engine.broker.explainer().broker().findings())
        .extracting(Finding::code)
        .containsExactly("group-stuck");
    // The overview links to the group's report, which does not link to itself.
    assertThat(engine.broker.explainer().broker().findings().getFirst().actions())
        .containsExactly(new Action.ExplainGroup("orders", "billing"));
    assertThat(group().getFirst().actions()).isEmpty();
  }

  @Test
  void aPausedGroupWaitsForSomebodyToResumeIt() {
    engine.reader("orders", SubscribeOptions.group("billing"));
    engine.publish("orders", "a");
    engine.broker.admin().pause("orders", "billing");
    engine.advance(Duration.ofMinutes(10));
    assertThat(engine.broker.explainer().broker().findings())
        .extracting(Finding::code)
        .containsExactly("group-paused");
    assertThat(group().getFirst().why()).startsWith("1 message is waiting");
    engine.broker.admin().resume("orders", "billing");
    assertThat(group().getFirst().code()).isEqualTo("group-moving");
  }

  @Test
  void aTopicShowsTheCauseOfEachGroup() {
    engine.reader("orders", SubscribeOptions.group("billing"));
    engine.reader("orders", SubscribeOptions.group("audit")).close();
    engine.publish("orders", "a");
    assertThat(engine.broker.explainer().topic("orders").findings())
        .extracting(Finding::group, Finding::code)
        .containsExactly(
            org.assertj.core.groups.Tuple.tuple("audit", "group-without-consumers"),
            org.assertj.core.groups.Tuple.tuple("billing", "group-moving"));
  }

  private Finding memoryOfOrders() {
    return engine.broker.explainer().memory().findings().stream()
        .filter(one -> one.code().equals("memory-of-topic") && one.topic().equals("orders"))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void historyInMemoryNeedsNoRemedy() {
    engine.publish("orders", "a");
    assertThat(memoryOfOrders().why()).contains("history").doesNotContain("behind");
    assertThat(memoryOfOrders().remedy()).isEmpty();
  }

  @Test
  void onlyAnUnreadMessageIsABacklogToConsume() {
    var reader = engine.reader("orders", SubscribeOptions.group("billing"));
    engine.publish("orders", "a");
    assertThat(memoryOfOrders().remedy()).isEqualTo("Consume the backlog.");
    reader.ackAll(reader.poll());
    assertThat(memoryOfOrders().remedy()).isEmpty();
  }

  @Test
  void aRetentionIsNamedOnlyIfTheTopicHasOne() {
    engine
        .broker
        .admin()
        .create("orders", TopicOptions.defaults().withRetention(Retention.ofMessages(10)));
    var reader = engine.reader("orders", SubscribeOptions.group("billing"));
    engine.publish("orders", "a");
    assertThat(memoryOfOrders().remedy())
        .isEqualTo("Consume the backlog, or shorten the topic's retention.");
    reader.ackAll(reader.poll());
    assertThat(memoryOfOrders().remedy()).isEqualTo("Shorten the topic's retention.");
  }

  @Test
  void memoryIsUsedByWhoHoldsMost() {
    Message large = Message.of("x".repeat(100_000));
    var reader = engine.reader("orders", SubscribeOptions.group("billing"));
    for (int i = 0; i < 10; i++) {
      engine.publish("orders", large);
    }
    engine.publish("small", "m");
    assertThat(reader.poll()).hasSize(10);
    List<Finding> found = engine.broker.explainer().memory().findings();
    assertThat(found.getFirst().title()).endsWith("of 64M are in use");
    assertThat(found.subList(1, 3))
        .extracting(Finding::code)
        .containsExactlyInAnyOrder("memory-of-topic", "memory-of-group");
    assertThat(found.subList(1, 3)).extracting(Finding::topic).containsOnly("orders");
  }
}
