package io.blipmq.core.topic.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Topic;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.PublishListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which message a topic retains when publishes that are under way together end differently. */
final class RetainedStoreTest {
  private final Broker broker =
      Broker.open(BrokerConfig.defaults(1 << 20), Optional.empty(), Environment.system());
  private final RetainedStore store = broker.retained();
  private final List<String> answers = new ArrayList<>();

  @AfterEach
  void close() {
    broker.close();
  }

  private PublishListener keep(String payload) {
    return store.retain(
        "t",
        Message.of(payload),
        new PublishListener() {
          @Override
          public void confirmed(int partition, long firstOffset, int count, Durability durability) {
            answers.add(payload + " confirmed");
          }

          @Override
          public void refused(ErrorCode code, String message) {
            answers.add(payload + " refused: " + message);
          }
        });
  }

  private static void confirm(PublishListener publish) {
    publish.confirmed(0, 0, 1, Durability.MEMORY);
  }

  private static void refuse(PublishListener publish) {
    publish.refused(ErrorCode.QUEUE_FULL, "full");
  }

  private void assertRetained(String payload) {
    Message message = broker.table(Tables.RETAINED).get("t");
    assertThat(message == null ? "" : message.text()).isEqualTo(payload);
  }

  @Test
  void theLastOneThatIsNotRefusedStays() {
    PublishListener a = keep("a");
    PublishListener b = keep("b");
    PublishListener c = keep("c");
    refuse(b);
    assertRetained("c");
    refuse(c);
    assertRetained("a");
    confirm(a);
    assertRetained("a");
    assertThat(answers).containsExactly("b refused: full", "c refused: full", "a confirmed");
  }

  @Test
  void aRefusalChangesNothingBehindALaterOneThatIsConfirmed() {
    PublishListener a = keep("a");
    PublishListener b = keep("b");
    PublishListener c = keep("c");
    confirm(b);
    refuse(a);
    refuse(c);
    assertRetained("b");
  }

  @Test
  void whereAllAreRefusedThereIsWhatWasThereBefore() {
    PublishListener first = keep("a");
    PublishListener second = keep("b");
    refuse(first);
    refuse(second);
    assertRetained("");
    confirm(keep("old"));
    refuse(keep(""));
    assertRetained("old");
    confirm(keep(""));
    assertRetained("");
  }

  @Test
  void aMessageRetainedByItsHeaderReplacesThePositionToo() throws InterruptedException {
    Topic topic = new EmbeddedBroker(broker).topic("t");
    topic.publish("plain");
    confirm(keep("over MQTT"));
    topic.publish(Message.builder("bridged").header("blip-retain", "1").build());
    RetainedStore.Value value = store.value("t");
    assertThat(value.confirmed()).extracting(Message::text).isEqualTo("bridged");
    assertThat(value.offset()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "'#', '', /x a a-b a/b a/b/c ab b/b",
    "a/#, '', a a/b a/b/c",
    "a/#, a, a/b a/b/c",
    "+/b, '', a/b b/b",
    "/+, '', /x",
    "a, '', a",
    "a, a, ''",
    "a/+, b, ''"
  })
  void findsTheTopicsThatAPatternMatches(String pattern, String after, String expected) {
    for (String topic : List.of("/x", "a", "a-b", "a/b", "a/b/c", "ab", "b/b")) {
      broker.table(Tables.RETAINED).put(topic, Message.of("v"), Table.NOBODY);
    }
    assertThat(String.join(" ", store.matching(pattern, after).map(Map.Entry::getKey).toList()))
        .isEqualTo(expected);
  }
}
