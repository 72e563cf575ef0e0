package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Answer;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.RestingCursor.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PatternTopicsTest {
  private static final String ALL = "orders/#";

  private Engine engine = Engine.journaled();

  private void declare(String name) {
    declare(name, TopicOptions.defaults());
  }

  private void declare(String name, TopicOptions options) {
    engine.broker.admin().create(name, options);
    engine.settle();
  }

  private Reader group(String pattern) {
    return engine.reader(pattern, SubscribeOptions.group("g"));
  }

  private static List<String> finish(Reader reader) {
    List<Got> all = reader.poll();
    reader.ackAll(all);
    return all.stream().map(got -> got.topic() + "=" + got.text()).toList();
  }

  private static Message withId(String text, String id) {
    return Message.builder(text).dedupId(id).build();
  }

  private Answer retain(String name, String value) {
    return engine.publish(name, Message.builder(value).retained().build());
  }

  @Test
  void storesEveryMatchingNameInOneTopicAcrossARestart() {
    declare(ALL);
    engine.publish("orders/1", "a").confirmed();
    engine.publish("orders", "b").confirmed();
    assertThat(engine.publish("orders/2/x", "c").confirmed().offset()).isEqualTo(2);

    engine = engine.restart();

    assertThat(engine.broker.topicNames()).containsExactly(ALL);
    assertThat(finish(group("#"))).containsExactly("orders/1=a", "orders=b", "orders/2/x=c");
    assertThat(finish(group("orders/+"))).containsExactly("orders/1=a");
    assertThat(finish(group("orders/2/x"))).containsExactly("orders/2/x=c");
    assertThat(engine.broker.topicNames()).containsExactly(ALL);
  }

  @Test
  void replacesTheNameThatAMessageBringsAlong() {
    declare(ALL);
    Reader all = group("#");

    engine.publish("orders/1", Message.of("a").named("orders/2"));
    engine.publish("plain", Message.of("b").named("orders/2"));

    assertThat(finish(all)).containsExactlyInAnyOrder("orders/1=a", "plain=b");
  }

  @Test
  void routesAMessageWithoutAKeyByItsName() {
    declare(ALL, TopicOptions.defaults().withPartitions(8));

    assertThat(IntStream.range(0, 9).mapToObj(_ -> partitionOf("orders/1")).distinct()).hasSize(1);
    assertThat(IntStream.range(0, 99).mapToObj(i -> partitionOf("orders/" + i)).distinct())
        .hasSize(8);
  }

  private int partitionOf(String name) {
    return engine.publish(name, "x").confirmed().partition();
  }

  @Test
  void keepsDeduplicationIdsForEachName() {
    declare(ALL);
    engine.publish("orders/1", withId("a", "id"));
    engine.publish("orders/2", withId("b", "id"));
    engine = engine.restart();
    engine.publish("orders/1", withId("again", "id"));

    assertThat(finish(group(ALL))).containsExactly("orders/1=a", "orders/2=b");
  }

  @Test
  void refusesWhatWouldGiveANameTwoTopicsOrOptionsOfItsOwn() {
    engine.publish("orders/old", "unread");
    declare(ALL);

    assertThatThrownBy(() -> declare("+/eu")).hasMessageContaining("overlaps topic orders/#");
    assertThatThrownBy(() -> declare("$SYS/#")).isInstanceOf(BlipException.NotPermitted.class);
    assertThatThrownBy(() -> declare("results/#")).hasMessageContaining("results of jobs");
    assertThatThrownBy(() -> declare("a/#/b")).isInstanceOf(BlipException.InvalidRequest.class);
    assertThatThrownBy(() -> declare("orders/1")).hasMessageContaining("pattern topic orders/#");
    assertThatThrownBy(() -> declare("orders/old")).hasMessageContaining("pattern topic orders/#");
    assertThatThrownBy(() -> engine.broker.admin().delete("orders/1"))
        .hasMessageContaining("only a name in the pattern topic orders/#");
    assertThatThrownBy(() -> engine.publish(ALL, "x")).hasMessageContaining("contains + or #");
    assertThatThrownBy(() -> engine.publish("orders/\0", "x")).hasMessageContaining("NUL");
  }

  @Test
  void waitsForTheLastNodeOfACluster() {
    var log = new MemoryLog().replicated();
    log.hasOldMember(true);
    engine = Engine.on(log);

    assertThatThrownBy(() -> declare(ALL)).hasMessageContaining("would ignore a pattern topic");
  }

  @Test
  void aDeclaredTopicKeepsItsNameAndItsGroupsReadNothingElse() {
    declare("orders/big");
    Reader big = group("orders/big");
    declare(ALL);

    engine.publish("orders/big", "a");
    engine.advance(Duration.ofSeconds(2));

    assertThat(finish(big)).containsExactly("orders/big=a");
    assertThat(big.consumer.subscription().partitionCount()).isOne();
    assertThat(engine.broker.topicNames()).containsExactly(ALL, "orders/big");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAutomaticTopicPassesItsNameOnOnceItsReadersHaveSettled(boolean restarts) {
    Reader own = group("orders/1");
    engine.publish("orders/1", "a");
    declare(ALL);
    engine.publish("orders/1", withId("b", "id"));
    engine.advance(Duration.ofSeconds(2));
    assertThat(engine.broker.topicNames()).containsExactly(ALL, "orders/1");

    assertThat(finish(own)).containsExactly("orders/1=a", "orders/1=b");
    engine.advance(Duration.ofSeconds(2));
    assertThat(engine.broker.topicNames()).containsExactly(ALL);
    engine.publish("orders/1", "c");
    if (restarts) {
      engine = engine.restart();
      assertThat(engine.broker.hasGroup("orders/1", "g")).isTrue();
      own = group("orders/1");
    }
    engine.publish("orders/1", withId("again", "id"));
    engine.publish("orders/2", "other");

    assertThat(finish(own)).containsExactly("orders/1=c");
  }

  @Test
  void anIdleTopicKeepsItsHistoryUntilItsNextMessage() {
    engine.publish("orders/1", "a");
    finish(group(ALL));
    declare(ALL);
    engine.advance(Duration.ofSeconds(5));
    assertThat(engine.broker.topicNames()).containsExactly(ALL, "orders/1");

    assertThat(engine.publish("orders/1", "b").confirmed().offset()).isEqualTo(1_000_000_000);

    assertThat(engine.broker.topicNames()).containsExactly(ALL);
  }

  @Test
  void aLookAtItsMessagesDoesNotEndATopic() {
    engine.publish("orders/1", "a");
    declare(ALL);
    engine.publish("orders/1", "b");
    Reader look =
        engine.reader("orders/1", SubscribeOptions.unnamed().from(StartPosition.earliest()));
    finish(look);
    look.close();
    engine.advance(Duration.ofSeconds(5));

    assertThat(finish(group(ALL))).containsExactly("orders/1=a", "orders/1=b");
  }

  @Test
  void aTopicWithUnreadMessagesKeepsItsName() {
    engine.publish("orders/1", "a");
    declare(ALL);
    engine.publish("orders/1", "b");
    engine.advance(Duration.ofSeconds(5));

    assertThat(finish(group(ALL))).containsExactly("orders/1=a", "orders/1=b");
  }

  @Test
  void aTopicThatAlwaysHasAMessageInFlightPassesItsNameOnInOrder() {
    Reader reader = group(ALL);
    engine.publish("orders/1", "0");
    declare(ALL);
    List<Answer> answers = new ArrayList<>();
    List<String> got = new ArrayList<>();
    List<Got> inFlight = List.of();
    for (int i = 1; i < 200; i++) {
      answers.add(engine.publish("orders/1", withId("" + i, "" + i)));
      reader.ackAll(inFlight);
      inFlight = reader.poll();
      inFlight.forEach(one -> got.add(one.text()));
      engine.advance(Duration.ofMillis(40));
    }
    got.addAll(reader.texts());

    assertThat(engine.broker.topicNames()).containsExactly(ALL);
    answers.forEach(Answer::confirmed);
    assertThat(got).isEqualTo(IntStream.range(0, 200).mapToObj(i -> "" + i).toList());
  }

  @Test
  void aTopicDoesNotRestWhileItsPublishersArePaused() {
    Reader reader = group(ALL);
    engine.publish("orders/1", "first");
    declare(ALL);
    List<Got> inFlight = List.of();
    while (!engine.publish("orders/1", "earlier").isOpen()) {
      reader.ackAll(inFlight);
      inFlight = reader.poll();
      engine.advance(Duration.ofMillis(40));
    }
    reader.ackAll(inFlight);

    var _ = engine.topics().resting().rest(engine.topics().require("orders/1"), Urgency.SHORT);
    engine.publish("orders/1", "later");
    engine.advance(Duration.ofSeconds(1));

    assertThat(reader.texts()).containsExactly("earlier", "later");
  }

  @Test
  void deletingItGivesTheNamesBackAndKeepsTheGroups() {
    declare("orders/big");
    declare(ALL);
    Reader all = group(ALL);
    retain("orders/1", "gone");
    retain("orders/big", "stays");

    engine.broker.admin().delete(ALL);
    engine.publish("orders/1", "a");

    assertThat(finish(all)).containsExactlyInAnyOrder("orders/big=stays", "orders/1=a");
    engine = engine.restart();
    assertThat(engine.broker.topicNames()).containsExactly("orders/1", "orders/big");
    assertThat(engine.broker.hasGroup(ALL, "g")).isTrue();
    assertThat(engine.broker.retained().count()).isOne();
  }

  @Test
  void aTenantThatFloodsValuesAndForgetsAGroupIsRefusedAlone() {
    var quota = TopicOptions.defaults().withRetention(Retention.ofMessages(10), WhenFull.FAIL);
    declare("ev/a/#", quota);
    declare("ev/b/#", quota);
    Reader forgotten = group("ev/a/#");
    for (int i = 0; i < 5; i++) {
      retain("ev/a/" + i, "v").confirmed();
      finish(forgotten);
    }
    engine = engine.restart();
    Reader other = group("ev/b/#");

    assertThat(retain("ev/a/5", "v").text).contains("half of the retention of topic ev/a/#");
    retain("ev/a/0", "").confirmed();
    for (int i = 0; i < 5; i++) {
      engine.publish("ev/a/x", "m").confirmed();
    }
    assertThat(engine.publish("ev/a/x", "m").refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    for (int i = 0; i < 50; i++) {
      retain("ev/b/" + i % 5, "v").confirmed();
      finish(other);
    }
  }
}
