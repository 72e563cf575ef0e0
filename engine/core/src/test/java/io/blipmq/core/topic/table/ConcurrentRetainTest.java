package io.blipmq.core.topic.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.PublishListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Publishers can reach the store, the partition and their confirmations in different orders. */
final class ConcurrentRetainTest {
  private static final List<String> ORDERS = List.of("abc", "acb", "bac", "bca", "cab", "cba");

  private final MemoryLog log = new MemoryLog();
  private final Engine engine = Engine.on(BrokerConfig.defaults(1 << 20), log);
  private final RetainedStore store = engine.broker.retained();

  private PublishListener retain(String topic, String text) {
    return store.retain(topic, Message.of(text), new Engine.Answer());
  }

  private static void confirm(PublishListener publish, long offset) {
    publish.confirmed(0, offset, 1, Durability.MEMORY);
  }

  private static String settled(RetainedStore store, String topic) {
    RetainedStore.Value value = store.value(topic);
    assertThat(value.changing()).as(topic).isFalse();
    return value.confirmed() == null ? "" : value.confirmed().text();
  }

  @ParameterizedTest
  @CsvSource({"-,-", "a,-", "b,-", "c,-", "-,a", "-,b", "-,c", "a,c", "b,c", "c,a"})
  void theLastMessageOfThePartitionIsTheValue(String clearing, String refused) {
    Map<String, String> expected = new HashMap<>();
    for (String stored : ORDERS) {
      for (String answered : ORDERS) {
        String topic = stored + "/" + answered;
        Map<String, PublishListener> publishes = new HashMap<>();
        for (String name : List.of("a", "b", "c")) {
          publishes.put(name, retain(topic, name.replace(clearing, "")));
        }
        for (String name : answered.chars().mapToObj(Character::toString).toList()) {
          if (name.equals(refused)) {
            publishes.get(name).refused(ErrorCode.QUEUE_FULL, "full");
          } else {
            confirm(publishes.get(name), stored.indexOf(name));
          }
        }
        String accepted = stored.replace(refused, "");
        expected.put(topic, accepted.substring(accepted.length() - 1).replace(clearing, ""));
      }
    }
    engine.settle();
    RetainedStore restarted = Engine.on(engine.config, log.crash(0)).broker.retained();
    expected.forEach((topic, text) -> {
      assertThat(settled(store, topic)).as(topic).isEqualTo(text);
      assertThat(settled(restarted, topic)).as(topic).isEqualTo(text);
    });
  }

  @Test
  void aValueIsChangingUntilAnOvertakenPublishIsAnswered() {
    PublishListener slow = retain("t", "slow");
    confirm(retain("t", ""), 0);
    assertThat(store.value("t")).isEqualTo(new RetainedStore.Value(null, 0, -1, true));
    assertThat(store.mayHaveValue("t", message -> true)).isTrue();
    confirm(slow, 1);
    assertThat(settled(store, "t")).isEqualTo("slow");
    assertThat(store.value("t").offset()).isEqualTo(1);
  }

  @Test
  void aLaterPublishWinsEvenIfTheOffsetsStartAgain() {
    confirm(retain("t", "of the deleted topic"), 900);
    confirm(retain("t", "new"), 0);
    assertThat(settled(store, "t")).isEqualTo("new");
  }

  @Test
  void offsetsOfDifferentPartitionsAreNotCompared() {
    PublishListener first = retain("t", "first");
    confirm(retain("t", "second"), 0);
    first.confirmed(1, 900, 1, Durability.MEMORY);
    assertThat(settled(store, "t")).isEqualTo("second");
  }

  @Test
  void anOvertakenPublishDoesNotUndoARemoval() {
    PublishListener slow = retain("t", "slow");
    confirm(retain("t", "fast"), 0);
    assertThat(store.remove("t", store.value("t").confirmed(), Table.NOBODY)).isTrue();
    confirm(slow, 1);
    assertThat(settled(store, "t")).isEmpty();
  }
}
