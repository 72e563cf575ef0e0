package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A crowd of topics does not delay the retention of a quiet one. */
final class TopicRoundsTest {
  private static final TopicOptions SHORT_LIVED =
      TopicOptions.defaults().withRetention(new Retention(0, 0, Duration.ofSeconds(2)));

  private Engine engine = Engine.on(BrokerConfig.defaults(256 << 20), new MemoryLog());

  private void create(String name, TopicOptions options) {
    engine.broker.admin().create(name, options);
  }

  private List<String> round(TopicRounds rounds) {
    List<String> visited = new ArrayList<>();
    rounds.next(engine.topics(), false, topic -> visited.add(topic.name()));
    return visited.stream().filter(name -> !name.startsWith("$")).toList();
  }

  @ParameterizedTest
  @CsvSource({"false,false", "true,false", "false,true", "true,true"})
  void oldMessagesLeaveInTimeAmongManyTopics(boolean altered, boolean restarted) {
    for (int i = 0; i < 20_000; i++) {
      engine.publish("sensors/" + i, "v");
    }
    List<String> logs = IntStream.range(0, 20).mapToObj(i -> "log" + i * 7_919).toList();
    for (String log : logs) {
      create(log, altered ? TopicOptions.defaults() : SHORT_LIVED);
      if (altered) {
        engine.broker.admin().alter(log, SHORT_LIVED);
      }
      long now = engine.time.wall().toEpochMilli();
      engine.publish(log, Message.builder("v").qos(QoS.AT_LEAST_ONCE).createdMillis(now).build());
    }
    engine = restarted ? engine.restart() : engine;
    assertThat(logs).allSatisfy(log -> assertThat(firstLogged(log)).isZero());
    for (int second = 0; second < 4; second++) {
      engine.advance(Duration.ofSeconds(1));
    }
    assertThat(logs).allSatisfy(log -> assertThat(firstLogged(log)).isEqualTo(1));
  }

  /** Unlike {@code firstKept}, this does not apply the retention itself. */
  private long firstLogged(String topic) {
    return engine.topics().require(topic).partitions().getFirst().firstLogged();
  }

  @Test
  void aRoundVisitsEachTopicOnceAndForgetsDeletedOnes() {
    var rounds = new TopicRounds();
    create("plain", TopicOptions.defaults());
    create("kept", SHORT_LIVED);
    create("deleted", SHORT_LIVED);
    assertThat(round(rounds)).containsExactlyInAnyOrder("plain", "kept", "deleted");
    engine.broker.admin().delete("deleted");
    engine.broker.admin().alter("kept", TopicOptions.defaults());
    assertThat(round(rounds)).containsExactlyInAnyOrder("plain", "kept");
  }
}
