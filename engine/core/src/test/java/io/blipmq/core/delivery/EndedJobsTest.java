package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.JobsFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Delivery, statuses and reports agree on whether a job has ended, also across a restart. */
final class EndedJobsTest extends JobsFixture {
  private static final long HOUR_MILLIS = 3_600_000;
  private static final SubscribeOptions FILTERED = GROUP.withFilter("header.region == 'eu'");

  private void restart(SubscribeOptions options) {
    engine = Engine.on(engine.config, Objects.requireNonNull(engine.log).crash(0), engine.time);
    worker = engine.reader("t", options);
  }

  /** Polls often enough for the messages that must be read again, or recorded first. */
  private List<Got> receive() {
    List<Got> got = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      got.addAll(worker.poll());
    }
    return got;
  }

  private void alterGroup(GroupSettings settings) {
    run(() -> engine.broker.admin().alterGroup("t", "g", settings));
  }

  /** A short backoff keeps the message in memory, and a long one only its position. */
  @ParameterizedTest
  @ValueSource(longs = {4_000, HOUR_MILLIS})
  void aJobThatExpiresInItsBackoffFreesItsKey(long backoffMillis) {
    String first = enqueue(job("first").key("k").ttlMillis(1_000));
    worker.nack(take(), backoffMillis);
    enqueue(job("second").key("k"));
    engine.advance(Duration.ofMillis(999));
    assertThat(receive()).isEmpty();
    assertThat(status(first).due())
        .contains(Instant.ofEpochMilli(engine.broker.clock().millis() + backoffMillis - 999));

    int signals = worker.signals;
    engine.advance(Duration.ofMillis(2));
    assertThat(worker.signals).isGreaterThan(signals);
    assertThat(status(first).detail()).isEqualTo("its time to live ran out");
    assertThat(receive()).extracting(Got::text).containsExactly("second");
  }

  @Test
  void aJobThatFailsAfterItsTtlFreesItsKeyAtOnce() {
    String first = enqueue(job("first").key("k").ttlMillis(1_000));
    Got running = take();
    engine.advance(Duration.ofSeconds(2));
    assertThat(states(first)).containsExactly(State.RUNNING);
    worker.nack(running, HOUR_MILLIS);
    enqueue(job("second").key("k"));
    assertThat(states(first)).containsExactly(State.DROPPED);
    assertThat(receive()).extracting(Got::text).containsExactly("second");
  }

  @Test
  void aJobThatWouldExpireInItsBackoffCanBeRetriedBefore() {
    String id = enqueue(job("job").ttlMillis(60_000));
    worker.nack(take(), HOUR_MILLIS);
    run(() -> engine.broker.admin().retryJob("t", id, ""));
    assertThat(receive()).extracting(Got::attempt).containsExactly(2);
  }

  @Test
  void aJobThatExpiresBehindItsKeyReadsDropped() {
    enqueue(job("first").key("k"));
    worker.nack(take(), HOUR_MILLIS);
    String second = enqueue(job("second").key("k").ttlMillis(1_000));
    assertThat(receive()).isEmpty();
    engine.advance(Duration.ofSeconds(2));
    assertThat(states(second)).containsExactly(State.DROPPED);
  }

  @Test
  void anExpiredRetryIsNotListedAfterARestart() {
    enqueue(job("job").ttlMillis(1_000));
    worker.nack(take(), HOUR_MILLIS);
    restart(GROUP);
    engine.time.advance(Duration.ofSeconds(2));
    assertThat(engine.broker.admin().jobs("t", "g", JobQuery.all()).jobs()).isEmpty();
  }

  @Test
  void aJobFromAPublisherWhoseClockIsBehindReadsWaitingAndRuns() {
    long behind = engine.broker.clock().millis() - HOUR_MILLIS;
    String id = enqueue(job("job").createdMillis(behind).ttlMillis(60_000));
    assertThat(states(id)).containsExactly(State.WAITING);
    assertThat(receive()).hasSize(1);
  }

  @Test
  void aDoneJobStaysDoneWhenItExpiresInAGroupThatFiltersItOut() {
    Engine.Reader other =
        engine.reader("t", SubscribeOptions.group("other").withFilter(FILTERED.filter()));
    String id = enqueue(job("job").ttlMillis(1_000));
    worker.ack(take());
    engine.advance(Duration.ofSeconds(2));
    assertThat(other.poll()).isEmpty();
    assertThat(states(id)).containsExactly(State.DONE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLimitIsNotBlamedForExpiredJobs(boolean retrying) {
    alterGroup(GroupSettings.unchanged().withRateLimit(1, Duration.ofHours(1)));
    enqueue(job("first").ttlMillis(1_000));
    var _ = retrying ? worker.nack(take(), 0) : worker.ack(take());
    enqueue(job("second").ttlMillis(1_000));
    engine.time.advance(Duration.ofSeconds(2));
    assertThat(engine.broker.admin().explain("t", "g").findings().getFirst().code())
        .isEqualTo("group-up-to-date");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewFilterSparesOnlyTheJobsThatWereDelivered(boolean restarts) {
    String retried = enqueue(job("retried").key("k"));
    worker.nack(take(), HOUR_MILLIS);
    String behind = enqueue(job("behind").key("k"));
    assertThat(receive()).isEmpty();
    worker.close();
    useFilter(FILTERED.filter());
    if (restarts) {
      restart(FILTERED);
    } else {
      worker = engine.reader("t", FILTERED);
    }
    assertThat(receive()).isEmpty();
    assertThat(states(retried)).containsExactly(State.RETRYING);

    engine.advance(Duration.ofMillis(HOUR_MILLIS + 1));
    List<Got> got = receive();
    assertThat(got).extracting(Got::text).containsExactly("retried");
    worker.ackAll(got);
    assertThat(receive()).isEmpty();
    assertThat(states(retried, behind)).containsExactly(State.DONE, State.DROPPED);
  }

  @Test
  void aFailedJobReadsRetryingWhileItWaitsForItsKey() {
    enqueue(job("first").key("k"));
    String second = enqueue(job("second").key("k"));
    List<Got> both = receive();
    worker.nack(both.get(1), 0);
    worker.nack(both.get(0), HOUR_MILLIS);
    assertThat(states(second)).containsExactly(State.RETRYING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeekToCommittedRedeliversAtOnceBeforeAndAfterARestart(boolean seeksFirst) {
    alterGroup(GroupSettings.unchanged().withKeepLeases(true));
    enqueue(job("running"));
    enqueue(job("retrying"));
    worker.nack(receive().get(1), HOUR_MILLIS);
    if (seeksFirst) {
      seek(new StartPosition.LastCommitted());
    }
    restart(GROUP);
    if (!seeksFirst) {
      seek(new StartPosition.LastCommitted());
    }
    assertThat(receive()).extracting(Got::text).containsExactly("running", "retrying");
  }
}
