package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Cancellation;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.ListedJob;
import io.blipmq.api.Message;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.search.Lookup;
import io.blipmq.core.search.Watch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The operations that name one name, or a narrower pattern, inside a pattern topic. */
final class PatternJobsTest extends PatternFixture {
  private State state(String name, String id) {
    return admin().jobStatus(name, id, "").state();
  }

  private Cancellation cancel(String name, String id) {
    return stored(admin -> admin.cancelJob(name, id, ""));
  }

  private static Message later(String text) {
    return Message.builder(text).key("k").delayMillis(60_000).build();
  }

  @Test
  void aJobIsSeenAndChangedOnlyUnderItsNameOrThePattern() {
    declare(ALL);
    Reader workers = group(ALL, "g");
    var _ = group("ev/b", "narrow");
    String id = enqueue("ev/a", Message.of("x"));
    assertThat(state("ev/b", id)).isEqualTo(State.UNKNOWN);
    assertThat(cancel("ev/b", "0:0")).isEqualTo(Cancellation.ENDED);
    assertThat(state("ev/a", id)).isEqualTo(State.WAITING);

    workers.nack(workers.poll().getFirst(), 60_000);
    assertThat(state(ALL, id)).isEqualTo(State.RETRYING);
    assertThat(this.<Boolean>stored(admin -> admin.retryJob("ev/b", id, ""))).isFalse();
    assertThat(this.<Boolean>stored(admin -> admin.retryJob("ev/a", id, ""))).isTrue();
    rejectAll(workers);
    assertThat(admin().jobStatus("ev/a", id, "").detail()).contains("error in ev/a");
    assertThat(state("ev/b", id)).isEqualTo(State.UNKNOWN);

    var _ = this.<Long>stored(admin -> admin.resendDeadLetters("ev/a", "g"));
    assertThat(state("ev/a", id)).isEqualTo(State.WAITING);
    assertThat(state("ev/b", id)).isEqualTo(State.UNKNOWN);
    assertThat(cancel(ALL, id)).isEqualTo(Cancellation.MAY_HAVE_STARTED);
    assertThat(state("ev/a", id)).isEqualTo(State.DROPPED);
  }

  @Test
  void aTenantLearnsNothingOfAnotherJobEvenOnceItIsPurged() {
    declare(ALL);
    Reader workers = group(ALL, "g");
    String done = enqueue("ev/b/1", Message.of("x"));
    finish(workers);
    String held = enqueue("ev/b/1", Message.of("y"));
    assertThat(workers.poll()).hasSize(1);
    admin().purge(ALL);
    engine.settle();

    for (String id : List.of(done, held)) {
      for (String names : List.of("ev/a/1", "ev/a/#")) {
        assertThat(tenant("ev/a/#").jobStatus(names, id, "").state()).isEqualTo(State.UNKNOWN);
      }
    }
    assertThat(cancel("ev/a/1", held)).isEqualTo(Cancellation.ENDED);
    assertThat(tenant("ev/b/#").jobStatus("ev/b/1", held, "").state()).isEqualTo(State.RUNNING);
    assertThat(state("ev/b/1", done)).isEqualTo(State.DONE);
    // As a name, the pattern would match this permission.
    assertThat(tenant("ev/+").seesKeys(ALL)).isFalse();
    assertThatThrownBy(() -> tenant("ev/+").jobStatus(ALL, held, ""))
        .isInstanceOf(BlipException.NotPermitted.class);
  }

  @Test
  void delayedJobsAndKeysBelongToTheirNames() {
    declare(ALL);
    Reader workers = group("ev/a/#", "g");
    String mine = enqueue("ev/a/1", later("mine"));
    String other = enqueue("ev/b/1", later("other"));
    var _ = enqueue("ev/b/2", later("third"));

    assertThat(state("ev/a/1", mine)).isEqualTo(State.SCHEDULED);
    assertThat(cancel("ev/a/1", other)).isEqualTo(Cancellation.ENDED);
    assertThat(this.<Optional<String>>stored(admin -> admin.newestJob("ev/a/1", "k")))
        .contains(mine);
    assertThat(this.<Optional<String>>stored(admin -> admin.newestJob("ev/a/2", "k"))).isEmpty();
    assertThat(admin().delayed(DelayedQuery.all().withTopic("ev/b/+")))
        .extracting(DelayedMessage::topic)
        .containsExactly("ev/b/1", "ev/b/2");
    assertThat(tenant("ev/a/#").jobs("ev/a/#", "g", JobQuery.all()).jobs())
        .extracting(ListedJob::topic)
        .containsExactly("ev/a/1");
    assertThat(this.<Long>stored(admin -> admin.cancelDelayed("ev/b/1", "k"))).isOne();

    engine.advance(Duration.ofSeconds(61));
    assertThat(workers.texts()).containsExactly("mine");
    assertThat(admin().jobs("ev/a/#", "g", JobQuery.all()).jobs())
        .extracting(ListedJob::topic)
        .containsExactly("ev/a/1");
    assertThat(state("ev/a/1", mine)).isEqualTo(State.RUNNING);
    assertThat(state("ev/b/2", mine)).isEqualTo(State.UNKNOWN);
  }

  @Test
  void waitersAreSignaledEvenIfThePatternIsDeclaredLater() {
    Lookups lookups = admin().lookups();
    Watch watch = lookups.watch();
    List<String> answered = new ArrayList<>();
    Runnable poll = () -> lookups.poll(watch, (ref, _) -> answered.add(ref));
    var _ = watch.change(List.of(), Map.of("key", new Lookup.OfKey("ev/a", "k", "", 0)));
    poll.run();
    declare(ALL);
    Reader workers = group(ALL, "g");
    poll.run();
    String id = enqueue("ev/b", Engine.keyed("k", "x"));
    var _ = watch.change(List.of(), Map.of("job", new Lookup.OfJob("ev/b", id, "")));
    poll.run();
    assertThat(answered).isEmpty();

    finish(workers);
    poll.run();
    engine.publish("ev/a", Engine.keyed("k", "y"));
    poll.run();
    assertThat(answered).containsExactly("job", "key");
  }

  @Test
  void aSeekAndItsPreviewConcernOnlyTheGroupsNames() {
    declare(ALL);
    Reader reader = group("ev/a", "g");
    for (int i = 0; i < 5; i++) {
      engine.publish("ev/b", "other");
      engine.publish("ev/a", "" + i);
      if (i == 1) {
        finish(reader);
      }
    }
    assertThat(admin().previewSeek("ev/a", "g", new StartPosition.Latest()).skipped()).isEqualTo(3);
    assertThat(admin().groupStats("ev/a", "g").lag()).isEqualTo(3);
    SeekPlan back = admin().previewSeek("ev/a", "g", new StartPosition.Earliest());
    assertThat(back.again()).isEqualTo(2);
    admin().seek("ev/a", "g", back.positions());
    engine.settle();
    assertThat(reader.texts()).containsExactly("0", "1", "2", "3", "4");
    assertThatThrownBy(() -> admin().previewPurge("ev/a")).hasMessageContaining("only a name");
  }

  @Test
  void aMessageIsExplainedForTheGroupsOfItsName() {
    declare(ALL);
    var _ = group("ev/b", "narrow");
    Reader workers = group(ALL, "g");
    engine.publish("ev/a", "x");
    rejectAll(workers);
    assertThat(admin().explainMessage(ALL, 0, 0).findings())
        .singleElement()
        .satisfies(one -> assertThat(one.why()).contains("$dlq/ev/a/g"));
    assertThat(admin().explainMessage("ev/b", 0, 0).findings())
        .singleElement()
        .satisfies(one -> assertThat(one.why()).contains("another name"));
  }

  @Test
  void aGroupGetsTheRetainedValuesThatAreNotInItsBacklog() {
    declare(ALL);
    Reader reader = group(ALL, "g");
    engine.publish("ev/a", Message.builder("settled").retained().build());
    finish(reader);
    engine.publish("ev/b", Message.builder("waits").retained().build());
    assertThat(admin().retainedBefore("g", ALL, "", 9))
        .extracting(one -> one.getValue().text())
        .containsExactly("settled", "");
    assertThat(admin().scopeOfTopic(ALL).retained()).isEqualTo(2);
  }

  @Test
  void thePreviewOfADeclarationNamesTheTopicsAndChangesNothing() {
    declare("ev/big");
    List.of("ev", "ev/1", "events").forEach(name -> engine.publish(name, "x"));
    assertThat(admin().previewCreate(ALL, TopicOptions.defaults()))
        .isEqualTo(new Takeover(2, List.of("ev", "ev/1"), 1, List.of("ev/big")));
    assertThat(engine.broker.topicNames()).doesNotContain(ALL);
    declare(ALL);
    assertThatThrownBy(() -> admin().previewCreate("+/1", TopicOptions.defaults()))
        .hasMessageContaining("overlaps");
  }
}
