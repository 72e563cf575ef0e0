package io.blipmq.core.access;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static io.blipmq.core.Engine.qos0;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.BacklogFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The removal of a message that a subscriber got ahead of its bookmark is no certain gap. */
final class OvertakingGapTest extends BacklogFixture {
  @ParameterizedTest(name = "{0}, mixed QoS: {1}")
  @CsvSource({
    "purge, false, GAP?",
    "purge, true, GAP?",
    "evict, false, GAP?",
    "evict, true, GAP?",
    "delete, false, GAP?",
    "delete, true, GAP?",
    "expire, false, ''",
    "expire, true, GAP?",
    "purge after the resume, true, GAP?",
    "delete after the resume, true, GAP?",
    "restart, true, GAP?"
  })
  void aGapIsCertainOnlyIfALaterMessageIsGoneToo(String removal, boolean mixed, String expected) {
    assertThat(gaps("one", removal, mixed, false)).isEqualTo(expected);
    assertThat(gaps("two", removal, mixed, true)).isEqualTo("GAP");
  }

  private String gaps(String root, String removal, boolean mixed, boolean missesOne) {
    String slow = root + "/slow";
    String fast = root + "/fast";
    engine.publish(slow, "0");
    engine.publish(fast, "0");
    Page page = new Page(unnamed(), root + "/#").connect(engine);
    engine.send(slow, Message.of("unconfirmed"));
    if (mixed) {
      engine.send(slow, qos0("behind"));
    }
    engine.send(fast, fleeting("ahead"));
    assertThat(page.readAtOnce()).containsExactly("ahead");
    engine.settle();
    assertThat(page.read()).hasSize(mixed ? 2 : 1);
    page.cut();
    if (missesOne) {
      engine.send(fast, fleeting("missed"));
    }
    if (removal.endsWith("after the resume")) {
      page.connect(engine);
      remove(fast, removal.substring(0, removal.indexOf(' ')));
    } else {
      remove(fast, removal);
      page.connect(engine);
    }
    List<String> events = page.read();
    page.cut();
    return String.join(" ", events);
  }

  private static Message fleeting(String text) {
    return Message.builder(text).qos(QoS.AT_MOST_ONCE).ttlMillis(5_000).build();
  }

  private void remove(String topic, String how) {
    switch (how) {
      case "purge" -> engine.broker.admin().purge(topic, List.of(Long.MAX_VALUE));
      case "delete" -> engine.broker.admin().delete(topic);
      case "evict" ->
          engine.broker.topic(topic).partitions().getFirst().memoryEviction().evictIdle();
      case "expire" -> engine.time.advance(Duration.ofSeconds(6));
      default -> {
        engine.broker.close();
        engine = engine.restart();
      }
    }
    engine.settle();
  }
}
