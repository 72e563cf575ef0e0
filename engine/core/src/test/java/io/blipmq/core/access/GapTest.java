package io.blipmq.core.access;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static io.blipmq.core.Engine.qos0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A subscriber is told of what it misses, whether it is away or behind, and of nothing else. */
final class GapTest extends BacklogFixture {
  private List<String> afterLoss(boolean away, Runnable loss) {
    Page page = new Page(unnamed(), "o/#").connect(engine);
    assertThat(page.read()).isEmpty();
    if (away) {
      page.cut();
    }
    loss.run();
    engine.settle();
    List<String> events = (away ? page.connect(engine) : page).read();
    page.heartbeat();
    assertThat(page.reconnect().read()).as("after another cut").isEmpty();
    return events;
  }

  private void keep(String topic, int messages) {
    var retention = new Retention(messages, 0, Duration.ZERO);
    engine
        .broker
        .admin()
        .create(topic, TopicOptions.defaults().withRetention(retention, WhenFull.EVICT_OLDEST));
  }

  private Message brief(String text) {
    return Message.builder(text).ttlMillis(1_000).createdMillis(engine.services().millis()).build();
  }

  @ParameterizedTest(name = "a mirror: {0}")
  @ValueSource(booleans = {false, true})
  void aMirrorCannotKnowWhatAnotherBrokerHasDelivered(boolean mirror) {
    Page page = new Page(unnamed(), "o/#");
    assertThat(page.connect(Engine.inMemory()).read()).isEmpty();
    page.cut();
    if (mirror) {
      engine.broker.admin().reportLoss("o/#");
    }
    keep("o/a", 2);
    publish("o/a", 0, 5);
    engine.settle();
    assertThat(page.connect(engine).read()).containsExactly(mirror ? "GAP?" : "GAP", "3", "4");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  void retention(boolean away) {
    keep("o/a", 2);
    assertThat(afterLoss(away, () -> publish("o/a", 0, 5))).containsExactly("GAP", "3", "4");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  void aPurgeIsToldWithoutANextMessage(boolean away) {
    Runnable loss =
        () -> {
          publish("o/a", 0, 2);
          engine.broker.admin().purge("o/a");
        };
    assertThat(afterLoss(away, loss)).containsExactly("GAP");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  void aDeletedTopic(boolean away) {
    Runnable loss =
        () -> {
          publish("o/a", 0, 2);
          engine.broker.admin().delete("o/a");
        };
    assertThat(afterLoss(away, loss)).containsExactly("GAP");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  void expiryIsToldInItsPlace(boolean away) {
    Runnable loss =
        () -> {
          engine.publish("o/a", Message.of("1"), brief("2"), brief("3"), Message.of("4"));
          engine.advance(Duration.ofSeconds(2));
        };
    assertThat(afterLoss(away, loss)).containsExactly("1", "GAP", "4");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  void memoryOnlyMessagesThatLeftMemory(boolean away) {
    Runnable loss =
        () -> {
          engine.publish("o/a", qos0("lost"));
          publish("o/a", 0, 3_000);
        };
    List<String> events = afterLoss(away, loss);
    assertThat(events).hasSize(3_001);
    assertThat(events.getFirst()).startsWith("GAP");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  void aRefusedPublishIsNoGap(boolean away) {
    engine.publish("o/a", "before");
    Runnable refusal =
        () -> {
          engine.send("o/a", Message.of("refused"));
          engine.send("o/a", qos0("next"));
          log().failWith(new BlipException.StorageFull("full"));
          engine.settle();
          log().failWith(null);
        };
    assertThat(afterLoss(away, refusal)).containsExactly("next");
  }

  @ParameterizedTest(name = "away: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("expects:messages_lost")
  void aDamagedRecordIsToldInItsPlace(boolean away) {
    log().damage(500);
    assertThat(afterLoss(away, () -> publish("o/a", 0, 3_000)))
        .map(event -> event.replace("?", ""))
        .containsSequence("499", "GAP", "501")
        .hasSize(3_000);
  }

  @Test
  void aMessageThatExpiresWhileItIsKeptForDeliveryIsAPossibleGap() {
    var options = unnamed().withCapacity(2).withOverflow(OverflowPolicy.DROP_NEW);
    Page page = new Page(options, "t").connect(engine);
    for (int i = 0; i < 200; i++) {
      engine.publish("t", brief("" + i).toBuilder().qos(QoS.AT_MOST_ONCE).build());
    }
    assertThat(page.read(1)).containsExactly("GAP", "0");
    engine.advance(Duration.ofSeconds(2));

    assertThat(page.read()).containsExactly("GAP?");
  }

  @Test
  void theCapacity() {
    Page page = new Page(unnamed().withCapacity(2), "t").connect(engine);
    for (int i = 0; i < 200; i++) {
      engine.publish("t", qos0("" + i));
    }
    assertThat(page.read()).containsExactly("GAP", "198", "199");
  }

  @Test
  void theCapacityWhenTheNewestAreDropped() {
    var options = unnamed().withCapacity(2).withOverflow(OverflowPolicy.DROP_NEW);
    Page page = new Page(options, "t").connect(engine);
    for (int i = 0; i < 200; i++) {
      engine.publish("t", qos0("" + i));
    }
    assertThat(page.read()).containsExactlyInAnyOrder("GAP", "0", "1");
  }

  @Test
  void aTokenReaderThatGivesUpItsMemoryIsTold() {
    engine = Engine.inMemory(small());
    Page page = new Page(unnamed(), "t");
    page.caller = new Token("t");
    page.connect(engine);
    publish("t", 0, 3_000);
    assertThat(page.read()).startsWith("GAP").endsWith("2999").containsOnlyOnce("GAP");
  }

  @Test
  void aBookmarkGrantsNothing() {
    Page allowed = new Page(unnamed(), "t").connect(engine);
    engine.publish("secret", "hidden");
    for (Page other : List.of(new Page(unnamed(), "secret"), new Page(unnamed(), "t", "secret"))) {
      other.caller = new Token("t");
      other.bookmark = allowed.bookmark;
      assertThatThrownBy(() -> other.connect(engine))
          .isInstanceOf(BlipException.NotPermitted.class);
    }
  }

  /** A passive caller that may read one topic. */
  private record Token(String topic) implements Caller {
    @Override
    public void checkSubscribe(String pattern) {
      if (!mayRead(pattern)) {
        checkManage();
      }
    }

    @Override
    public void checkManage() {
      throw new BlipException.NotPermitted("a token only reads " + topic);
    }

    @Override
    public void checkWatch() {
      checkManage();
    }

    @Override
    public void checkPublish(String name) {
      checkManage();
    }

    @Override
    public boolean mayManage() {
      return false;
    }

    @Override
    public boolean mayWatch() {
      return false;
    }

    @Override
    public boolean mayRead(String name) {
      return topic.equals(name);
    }

    @Override
    public boolean isPassive() {
      return true;
    }

    @Override
    public boolean seesPayloads() {
      return true;
    }

    @Override
    public void audit(AuditEvent event, BlipException failure) {}
  }

  @Test
  void aHeartbeatDoesNotPassAGapThatIsUntold() {
    Page page = new Page(unnamed(), "t").connect(engine);
    publish("t", 0, 2);
    engine.broker.admin().purge("t");
    page.heartbeat();
    assertThat(page.reconnect().read()).containsExactly("GAP");
  }

  @Test
  void readOrFilteredMessagesCauseNoGap() {
    Page page = new Page(unnamed().withFilter("key == 'k'"), "o/#").connect(engine);
    engine.publish("o/a", Message.builder("1").key("k").build());
    engine.publish("o/b", brief("filtered"));
    engine.advance(Duration.ofSeconds(2));
    assertThat(page.read()).containsExactly("1");
    engine.broker.admin().purge("o/a");
    engine.broker.admin().delete("o/b");
    assertThat(page.read()).isEmpty();
  }

  @Test
  void messagesRemovedBeforeAReplayCauseNoGap() {
    publish("o/a", 0, 3);
    engine.publish("o/a", brief("expired"));
    publish("o/b", 3, 5);
    engine.broker.admin().purge("o/b");
    engine.advance(Duration.ofSeconds(2));
    Page page = new Page(unnamed().from(StartPosition.earliest()), "o/#").connect(engine);
    assertThat(page.reconnect().read(1)).containsExactly("0");
    assertThat(page.reconnect().read()).containsExactly("1", "2");
  }

  @Test
  void messagesRemovedDuringAReplayCauseAGap() {
    publish("o/a", 0, 3);
    Page page = new Page(unnamed().from(StartPosition.earliest()), "o/#").connect(engine);
    assertThat(page.read(1)).containsExactly("0");
    page.cut();
    engine.broker.admin().purge("o/a");
    assertThat(page.connect(engine).read()).containsExactly("GAP");
  }

  @Test
  void aStartAtAnOffsetThatIsGone() {
    keep("t", 2);
    publish("t", 0, 5);
    Page page = new Page(unnamed().from(new StartPosition.Offset(1)), "t").connect(engine);
    assertThat(page.read()).containsExactly("GAP", "3", "4");
  }

  @Test
  void holesBeforeTheBookmarkAreNoGap() {
    Page page = new Page(unnamed(), "o/#").connect(engine);
    for (int i = 0; i < 300; i++) {
      QoS qos = i % 2 == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE;
      engine.publish("o/a", Message.builder(text(i)).qos(qos).build());
      assertThat(page.read()).containsExactly("" + i);
    }
    page.cut();
    publish("o/a", 300, 3_000);
    assertThat(page.connect(engine).read()).hasSize(2_700).startsWith("300");
  }
}
