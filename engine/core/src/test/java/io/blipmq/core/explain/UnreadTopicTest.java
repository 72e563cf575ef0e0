package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Schedule;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A topic or schedule that nobody reads is a finding. */
class UnreadTopicTest {
  private final MemoryLog log = new MemoryLog();
  private final Engine engine = Engine.on(log);

  private void publish(String topic, Message.Builder message) {
    engine.publish(topic, message.createdMillis(engine.time.wall().toEpochMilli()).build());
  }

  private List<Finding> findings() {
    return engine.broker.explainer().broker().findings();
  }

  @Test
  void aMistypedTopicIsReportedAfterFiveMinutesUntilSomebodyReadsIt() {
    publish("emials", Message.builder("a"));
    engine.advance(Duration.ofMinutes(4));
    assertThat(findings()).isEmpty();
    engine.advance(Duration.ofMinutes(2));
    assertThat(findings()).extracting(Finding::title).containsExactly("Nobody reads topic emials");
    assertThat(engine.broker.explainer().topic("emials").findings())
        .extracting(Finding::why)
        .containsExactly("It has 1 message, the oldest from 6 minutes ago, and no subscription.");
    engine.reader("emials", SubscribeOptions.group("g"));
    assertThat(findings()).isEmpty();
  }

  @Test
  void topicsThatAreMeantToWaitAreNot() {
    engine.broker.admin().create("declared", TopicOptions.defaults());
    for (String topic : List.of("declared", "results/jobs", "read-now-and-then")) {
      publish(topic, Message.builder("a"));
    }
    publish("samples", Message.builder("a").qos(QoS.AT_MOST_ONCE));
    publish("state", Message.builder("a").header(BrokerTables.RETAIN, "1"));
    var earliest = SubscribeOptions.unnamed().from(new StartPosition.Earliest());
    Engine.Reader reader = engine.reader("read-now-and-then", earliest);
    reader.ackAll(reader.poll());
    reader.close();
    publish("read-now-and-then", Message.builder("b"));
    engine.advance(Duration.ofMinutes(6));
    assertThat(findings()).isEmpty();
  }

  @Test
  void aScheduleIsReportedOnceItHasPublishedToNobody() {
    var schedule = Schedule.of("nightly", "* * * * *", "reprots", Message.of("go"));
    var declared = CompletableFuture.supplyAsync(() -> engine.broker.schedules().declare(schedule));
    await()
        .pollInterval(Duration.ofMillis(1))
        .pollInSameThread()
        .until(() -> !log.answer() && declared.isDone());
    assertThat(findings()).isEmpty();
    for (int second = 0; second < 65; second++) {
      engine.advance(Duration.ofSeconds(1));
    }
    assertThat(findings())
        .extracting(Finding::title)
        .containsExactly("Nobody reads the messages of schedule nightly");
    engine.reader("reprots", SubscribeOptions.group("g"));
    assertThat(findings()).isEmpty();
  }
}
