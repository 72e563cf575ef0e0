package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The id of a delayed message holds while it waits, and then for the window. */
final class DelayedDeduplicationTest {
  private static final Duration DELAY = Duration.ofHours(10);

  private Engine engine = Engine.journaled();

  private void add(String text, String id, Duration delay) {
    engine.publish("t", Message.builder(text).dedupId(id).delay(delay).build()).confirmed();
  }

  private String addJob(Duration delay) {
    Message job =
        Message.builder("job")
            .dedupId("id")
            .delay(delay)
            .createdMillis(engine.broker.services().millis())
            .build();
    Confirmation answer = engine.publish("t", job).confirmed();
    return JobId.of(job, answer.partition(), answer.offset()).text();
  }

  private State state(String id) {
    return engine.broker.admin().jobStatus("t", id, "").state();
  }

  private void pass(Duration time, boolean restarts) {
    engine.advance(time);
    engine.advance(Duration.ofSeconds(1));
    engine = restarts ? Engine.on(engine.config, engine.log.crash(0), engine.time) : engine;
  }

  private List<String> delivered() {
    pass(DELAY.multipliedBy(2), false);
    return engine.reader("t", SubscribeOptions.group("g")).texts();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void holdsUntilTheWindowAfterTheRelease(boolean restarts) {
    add("first", "id", DELAY);
    pass(Duration.ofHours(1), restarts);
    add("while it waits", "id", DELAY);
    add("without a delay", "id", Duration.ZERO);
    add("another", "other", Duration.ZERO);
    pass(Duration.ofHours(9), false);
    pass(Duration.ofSeconds(100), restarts);
    add("in the window", "id", Duration.ZERO);
    pass(Duration.ofSeconds(30), restarts);
    add("after the window", "id", Duration.ZERO);

    assertThat(delivered()).containsExactly("another", "first", "after the window");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDuplicateLeadsToAJobThatWasReleasedLate(boolean restarts) {
    addJob(DELAY);
    pass(DELAY.multipliedBy(2), restarts);

    assertThat(state(addJob(Duration.ZERO))).isEqualTo(State.WAITING);
    assertThat(delivered()).hasSize(1);
  }

  @Test
  void aDuplicateLeadsToAJobThatIsOverdue() {
    addJob(DELAY);
    engine.log.failReadsWith(new BlipException.StorageFailed("unreadable"));
    pass(DELAY.multipliedBy(2), false);
    engine.log.failReadsWith(null);

    assertThat(state(addJob(Duration.ZERO))).isEqualTo(State.SCHEDULED);
  }

  @Test
  void aLaterJobDoesNotLeadToOneThatWasReleasedEarly() {
    var admin = engine.broker.admin();
    addJob(DELAY);
    admin.deliverDelayed(admin.delayed(DelayedQuery.all()).getFirst().id());
    pass(Duration.ofHours(1), false);
    String later = addJob(DELAY);
    admin.cancelDelayed(admin.delayed(DelayedQuery.all()).getFirst().id());
    engine.settle();

    assertThat(state(later)).isIn(State.DROPPED, State.UNKNOWN);
  }

  @Test
  void aPublishIsRefusedWhileItsNamesakeCannotBeRead() {
    add("first", "id", DELAY);
    pass(Duration.ofHours(1), false);
    engine.log.failReadsWith(new BlipException.StorageFailed("unreadable"));
    var answer = engine.publish("t", Message.builder("again").dedupId("id").build());
    engine.log.failReadsWith(null);

    assertThat(answer.refusal).isEqualTo(ErrorCode.STORAGE_FAILED);
    assertThat(delivered()).containsExactly("first");
  }

  @Test
  void holdsWithoutAJournal() {
    engine = Engine.inMemory();
    add("first", "id", DELAY);
    pass(Duration.ofHours(1), false);
    add("again", "id", DELAY);

    assertThat(delivered()).containsExactly("first");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancellationFreesTheId(boolean restarts) {
    add("canceled", "id", DELAY);
    pass(Duration.ofHours(1), false);
    var admin = engine.broker.admin();
    admin.cancelDelayed(admin.delayed(DelayedQuery.all()).getFirst().id());
    pass(Duration.ZERO, restarts);
    add("moved", "id", DELAY);

    assertThat(delivered()).containsExactly("moved");
  }

  @Test
  void aPurgeCountsTheDelayedMessagesThatRemain() {
    add("waits", "id", DELAY);
    add("visible", "other", Duration.ZERO);

    var purge = engine.broker.admin().previewPurge("t", List.of());
    assertThat(List.of(purge.messages(), purge.delayed())).containsExactly(1L, 1L);
  }
}
