package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.JobsFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The status of a job follows it through dead letters and resends. */
final class ResentJobsTest extends JobsFixture {
  @Test
  void aDiscardedJobStaysDeadAndItsResentTwinDoesNot() {
    String discarded = enqueue(job("same"));
    reject(take());
    run(() -> engine.broker.admin().discardDeadLetters("t", "g", DeadLetterSelection.all()));
    String resent = enqueue(job("same"));
    reject(take());
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    worker.ack(take());
    assertThat(states(discarded, resent)).containsExactly(State.DEAD, State.DONE);
    purge();
    assertThat(states(discarded, resent)).containsExactly(State.DEAD, State.UNKNOWN);
  }

  @Test
  void aJobThatDiesAgainStaysDeadThroughAPurge() {
    String id = enqueue(job("a"));
    reject(take());
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    reject(take());
    purge();
    assertThat(states(id)).containsExactly(State.DEAD);
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    assertThat(states(id)).containsExactly(State.WAITING);
    worker.ack(take());
    purge();
    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  @Test
  void aDeadLetterDoesNotDecideAJobThatASeekHasRunAgain() {
    String id = enqueue(job("a"));
    reject(take());
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    reject(take());
    run(() -> engine.broker.admin().seek("t", "g", new StartPosition.Offset(1)));
    worker.ack(take());
    purge();
    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  @Test
  void anEarlierCopyDoesNotMakeAResentJobDead() {
    run(() -> engine.broker.admin().delete("t"));
    run(() -> engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(2)));
    worker = engine.reader("t", GROUP);
    String id = enqueue(job("a"));
    for (int i = 0; i < 2; i++) {
      reject(take());
      assertThat(states(id)).containsExactly(State.DEAD);
      run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    }
    Got last = take();
    worker.ack(last);
    assertThat(states(id)).containsExactly(State.DONE);
    List<Long> ends = List.of(last.offset() + 1, 0L);
    run(() -> engine.broker.admin().purge("t", last.partition() == 0 ? ends : ends.reversed()));
    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  @Test
  void aJobIsNotDeadAgainWhenItsLetterAndItsCopyInAnotherPartitionAreGone() {
    run(() -> engine.broker.admin().delete("t"));
    run(() -> engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(2)));
    worker = engine.reader("t", GROUP);
    String id = enqueue(job("a"));
    reject(take());
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    Got copy = take();
    assertThat(copy.partition()).isNotEqualTo(JobId.parse(id).partition());
    worker.ack(copy);
    List<Long> ends = List.of(copy.offset() + 1, 0L);
    run(() -> engine.broker.admin().purge("t", copy.partition() == 0 ? ends : ends.reversed()));
    run(() -> engine.broker.admin().delete("$dlq/t/g"));
    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  @Test
  void aCopyShowsThatItsJobIsDoneAfterTheClockWasSetBackDuringARestart() {
    String id = enqueue(job("a"));
    reject(take());
    purge();
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    worker.ack(take());
    run(() -> engine.broker.admin().delete("$dlq/t/g"));
    engine.settle();
    var stored = engine.log.crash(0);
    engine.time.jumpWall(Duration.ofDays(-30));
    engine = Engine.on(engine.config, stored, engine.time);
    assertThat(states(id)).containsExactly(State.DONE);
  }

  @Test
  void aPurgeDropsAResentJobUnlessItsWorkerFinishesIt() {
    String running = enqueue(job("running"));
    String waiting = enqueue(job("waiting"));
    reject(take());
    reject(take());
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    Got held = take();
    purgeAsClient();
    assertThat(states(running, waiting)).containsExactly(State.RUNNING, State.DROPPED);
    assertThat(status(waiting).detail()).isEqualTo("its topic was purged");

    worker.ack(held);
    engine.settle();
    engine = engine.restart();
    assertThat(states(running, waiting)).containsExactly(State.DONE, State.DROPPED);
  }

  @Test
  void aPurgedCopyDoesNotDecideAJobThatIsResentAgain() {
    String id = enqueue(job("a"));
    reject(take());
    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    reject(take());
    run(() -> engine.broker.admin().seek("t", "g", new StartPosition.Offset(1)));
    purgeAsClient();
    assertThat(states(id)).containsExactly(State.DROPPED);

    run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    worker.ack(take());
    purgeAsClient();
    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  /** Only a purge that may wait for the log reads the messages that it removes. */
  private void purgeAsClient() {
    run(() -> engine.broker.admin(LocalCaller.BROKER).purge("t", List.of()));
  }
}
