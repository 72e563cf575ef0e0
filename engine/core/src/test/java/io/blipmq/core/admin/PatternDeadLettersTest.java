package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BrowseOptions;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.delivery.Disposition;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PatternDeadLettersTest extends PatternFixture {
  private static final DeadLetterSelection EVERY = DeadLetterSelection.all();

  private void fail(Reader reader, String... names) {
    for (String name : names) {
      engine.publish(name, "x").confirmed();
    }
    rejectAll(reader);
  }

  private List<String> summaries() {
    return admin().deadLetters("", 10).stream()
        .map(one -> one.lettersTopic() + "=" + one.count())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ev/#", "ev/+"})
  void keepTheirNamesInOneTopic(String pattern) {
    declare(pattern);
    Reader archive = group("$dlq/#", "archive");
    fail(group("#", "g"), "ev/1", "ev/2", "ev/1");

    assertThat(engine.broker.topicNames()).containsExactly("$dlq/" + pattern + "/g", pattern);
    assertThat(finish(archive)).containsExactly("$dlq/ev/1/g=x", "$dlq/ev/2/g=x", "$dlq/ev/1/g=x");
    engine = engine.restart();
    assertThat(finish(group("$dlq/ev/2/g", "one"))).containsExactly("$dlq/ev/2/g=x");
    assertThat(finish(group("$dlq/ev/+/other", "none"))).isEmpty();
    assertThat(admin().browse("$dlq/ev/1/g", BrowseOptions.oldest()).messages()).hasSize(2);
    assertThat(admin().countDeadLetters("ev/1", "g", EVERY)).isEqualTo(2);
    assertThat(summaries()).containsExactly("$dlq/" + pattern + "/g=3");
    assertThat(admin().deadLetterListing().byGroup("", 9))
        .extracting(one -> one.summary().topic())
        .containsExactly("#");
    assertThat(engine.broker.topicNames()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ev/#", "ev/+"})
  void areResentAndDiscardedByNameOrTogetherWithEarlierOnes(String pattern) {
    Reader workers = group(pattern, "g");
    fail(workers, "ev/old");
    declare(pattern);
    fail(workers, "ev/1", "ev/2", "ev/3", "ev/4", "ev/old");
    assertThat(summaries()).containsExactly("$dlq/" + pattern + "/g=4", "$dlq/ev/old/g=2");

    assertThat(this.<Long>stored(admin -> admin.resendDeadLetters("ev/2", "g"))).isOne();
    assertThat(finish(workers)).containsExactly("ev/2=x");
    assertThat(this.<Long>stored(admin -> admin.discardDeadLetters("ev/1", "g", EVERY))).isOne();
    var third = DeadLetterSelection.of(List.of(2L));
    assertThat(this.<Long>stored(admin -> admin.discardDeadLetters("ev/4", "g", third))).isZero();
    assertThat(this.<Long>stored(admin -> admin.discardDeadLetters(pattern, "g", third))).isOne();
    engine = engine.restart();
    assertThat(summaries()).containsExactly("$dlq/" + pattern + "/g=1", "$dlq/ev/old/g=2");
    assertThat(this.<Long>stored(admin -> admin.resendDeadLetters(pattern, "g"))).isEqualTo(3);
    assertThat(finish(group(pattern, "g")))
        .containsExactlyInAnyOrder("ev/4=x", "ev/old=x", "ev/old=x");
    assertThat(summaries()).isEmpty();
  }

  @Test
  void tenantsWithGroupsOfOneNameHaveATopicEach() {
    declare(ALL);
    Reader first = group("ev/a/#", "g");
    Reader second = group("+/b/+", "g");
    fail(first, "ev/a/1", "ev/a/2");
    fail(second, "ev/b/1");
    assertThat(summaries()).containsExactly("$dlq/ev/a/#/g=2", "$dlq/ev/b/+/g=1");
    assertThat(this.<Long>stored(admin -> admin.resendDeadLetters("+/b/+", "g"))).isOne();
    assertThat(finish(first)).isEmpty();
    assertThat(finish(second)).containsExactly("ev/b/1=x");
  }

  @Test
  void aGroupsNameIsNoLevelOfThePattern() {
    declare("ev/g/#");
    fail(group("#", "g"), "ev/g/1");
    fail(group("ev", "g"), "ev");
    assertThat(summaries()).containsExactly("$dlq/ev/g=1", "$dlq/ev/g/#/g=1");
  }

  @Test
  void outliveTheirPatternTopicAndExpireOnceRead() {
    declare(ALL);
    Reader workers = group(ALL, "g");
    fail(workers, "ev/1");
    admin().delete(ALL);
    fail(workers, "ev/1");
    assertThat(admin().deadLetters("", 9)).extracting(DeadLetterSummary::count).containsExactly(2L);
    assertThat(this.<Long>stored(admin -> admin.resendDeadLetters("ev/1", "g"))).isEqualTo(2);
    assertThat(finish(workers)).containsExactly("ev/1=x", "ev/1=x");
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofDays(10));
    }
    engine = engine.restart();
    assertThat(engine.broker.topicNames()).doesNotContain("$dlq/ev/#/g");
    assertThat(engine.broker.hasGroup("$dlq/ev/#/g", "blip-resend")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void aCrashLeavesTheMessageOrItsDeadLetter(int records) {
    declare(ALL);
    var _ = group("ev/b/#", "g");
    Reader workers = group("ev/a/#", "g");
    engine.publish("ev/a/1", "x");
    Got got = workers.poll().getFirst();
    var _ = workers.consumer.settle(got.cursor(), 0, 0, new Disposition.Reject(""));
    var log = Objects.requireNonNull(engine.log);
    for (int i = 0; i < records; i++) {
      var _ = log.answer();
    }
    engine = Engine.on(log.crash(0));
    assertThat(finish(group("ev/a/#", "g")).size() + summaries().size()).isOne();
  }
}
