package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Admin;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.JobsFixture;
import io.blipmq.core.search.Lookup;
import io.blipmq.core.search.LookupResult;
import io.blipmq.core.search.Watch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ids and keys still lead to a job that was canceled, purged, or has left its topic's history. */
final class VanishedJobsTest extends JobsFixture {
  private static final long HOUR_MILLIS = 3_600_000;

  private Admin admin() {
    return engine.broker.admin(LocalCaller.BROKER);
  }

  private void restart() {
    engine = Engine.on(engine.config, Objects.requireNonNull(engine.log).crash(0), engine.time);
    worker = engine.reader("t", GROUP);
  }

  private Optional<String> newest(String key) {
    var found = new AtomicReference<Optional<String>>();
    run(() -> found.set(admin().newestJob("t", key)));
    return found.get();
  }

  private List<String> lookUp(String key) {
    Watch watch = engine.broker.admin().lookups().watch();
    watch.change(List.of(), Map.of("", new Lookup.OfKey("t", key, "", 0)));
    List<String> found = new ArrayList<>();
    run(() ->
        engine
            .broker
            .admin()
            .lookups()
            .poll(watch, (_, result) -> found.add(((LookupResult.Found) result).message().text())));
    return found;
  }

  @Test
  void aJobThatOnlyMemoryHadDoesNotWaitAfterARestart() {
    String first = enqueue(job("first"));
    String lost = enqueue(job("lost").qos(QoS.AT_MOST_ONCE));
    String last = enqueue(job("last"));
    assertThat(states(first, lost, last)).containsOnly(State.WAITING);
    restart();

    assertThat(states(first, lost, last))
        .containsExactly(State.WAITING, State.UNKNOWN, State.WAITING);
    var early = List.of(status(lost), status("0:1"));
    assertThat(early.getLast()).hasToString("dropped: it was evicted from memory");

    assertThat(worker.poll(10)).hasSize(2);
    assertThat(List.of(status(lost), status("0:1"))).hasToString(early.toString());
  }

  @Test
  void aKeyNamesTheJobThatWasPublishedLastEvenIfAnEarlierOneCameDueAfterIt() {
    enqueue(job("old").key("k").delayMillis(5_000));
    engine.advance(Duration.ofSeconds(1));
    String last = enqueue(job("new").key("k"));
    engine.advance(Duration.ofSeconds(10));

    assertThat(newest("k")).hasValue(last);
  }

  @ParameterizedTest
  @ValueSource(strings = {"id", "number", "key"})
  void aCanceledDelayedJobReadsDroppedAsSoonAsItsWaiterIsWoken(String by) {
    String id = enqueue(job("job").key("k").delayMillis(HOUR_MILLIS).keepResult());
    List<State> heard = new ArrayList<>();
    var lookups = engine.broker.admin().lookups();
    Watch watch = lookups.watch(new Lookup.OfJob("t", id, ""), () -> heard.add(status(id).state()));
    assertThat(lookups.pollJob(watch)).isEmpty();

    run(() -> {
      switch (by) {
        case "id" -> admin().cancelJob("t", id, "");
        case "number" -> admin().cancelDelayed(admin().delayed(DelayedQuery.all()).getFirst().id());
        default -> engine.broker.admin().cancelDelayed("t", "k");
      }
    });
    assertThat(heard).containsExactly(State.DROPPED);
    restart();
    assertThat(status(id).detail()).isEqualTo("it was canceled");
  }

  @Test
  void delayedJobsKeepTheirOutcomesThroughAPurge() {
    List<String> ids = new ArrayList<>();
    for (String text : List.of("done", "dead", "waiting")) {
      ids.add(enqueue(job(text).delayMillis(10)));
    }
    engine.advance(Duration.ofSeconds(1));
    worker.ack(take());
    reject(take());
    run(() -> admin().purge("t", List.of()));

    List<State> expected = List.of(State.DONE, State.DEAD, State.DROPPED);
    assertThat(states(ids.toArray(String[]::new))).isEqualTo(expected);
    restart();
    assertThat(states(ids.toArray(String[]::new))).isEqualTo(expected);
  }

  @Test
  void aPurgedJobDoesNotTakeTheOutcomeOfItsOffsetInANewTopic() {
    String id = enqueue(job("old").delayMillis(10));
    engine.advance(Duration.ofSeconds(1));
    run(() -> admin().purge("t", List.of()));
    run(() -> admin().delete("t"));
    worker = engine.reader("t", GROUP);
    enqueue(job("new"));
    worker.ack(take());
    run(() -> admin().purge("t", List.of()));
    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  @Test
  void aKeyNamesNoOlderJobAfterItsNewestWasCanceled() {
    enqueue(job("invoice").key("k"));
    engine.advance(Duration.ofMillis(1));
    String reminder = enqueue(job("reminder").key("k").delayMillis(HOUR_MILLIS));
    assertThat(newest("k")).contains(reminder);
    run(() -> admin().cancelJob("t", reminder, ""));
    assertThat(newest("k")).isEmpty();
    restart();
    assertThat(newest("k")).isEmpty();

    engine.advance(Duration.ofMillis(1));
    String next = enqueue(job("next").key("k"));
    assertThat(newest("k")).contains(next);
    assertThat(newest("other")).isEmpty();
  }

  @Test
  void aKeyFindsARetryingJobBeforeTheHistoryButNoSettledOne() {
    run(() -> admin().delete("t"));
    run(() -> admin().create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(5))));
    worker = engine.reader("t", GROUP);
    String retrying = enqueue(job("retrying").key("k"));
    worker.nack(take(), HOUR_MILLIS);
    for (int i = 0; i < 20; i++) {
      engine.publish("t", Message.builder("done").key("key " + i).build());
      worker.ack(take());
    }
    assertThat(newest("k")).contains(retrying);
    assertThat(lookUp("k")).containsExactly("retrying");
    assertThat(lookUp("key 0")).isEmpty();
  }
}
