package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.Completion;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group whose filter changes, or whose consumers disagree about it. */
final class GroupFilterTest extends BacklogFixture {
  private static final String EU = "key ^= 'eu'";
  private static final String US = "key ^= 'us'";

  private Receipts receipts = new Receipts(1_000);

  private BrokerAccess access() {
    return engine.broker.access(LocalCaller.BROKER);
  }

  private void put(String filter) {
    access()
        .putGroup("t", GROUP, Optional.of(filter), GroupSettings.jobs(), Completion.of(_ -> {}));
    engine.settle();
  }

  private void publishBoth(int number) {
    for (String key : List.of("eu" + number, "us" + number)) {
      engine.publish("t", Engine.keyed(key, key));
    }
  }

  private List<String> pop() {
    var terms = new Leases.Terms("lists", Duration.ZERO, _ -> {});
    Leases leases = access().findGroup("t", "g").orElseThrow().leases(terms);
    List<Lease> taken = new ArrayList<>(leases.take("owner", 10, Leases.Filter.ALL));
    engine.settle();
    taken.addAll(leases.take("owner", 10, Leases.Filter.ALL));
    leases.acknowledge(taken);
    return taken.stream().map(lease -> lease.message().text()).toList();
  }

  private List<String> receive(String filter) {
    var options = SubscribeOptions.group("g").withFilter(filter);
    Fetch fetch = access().fetch(receipts, "t", options, "", () -> {});
    List<String> texts = new ArrayList<>();
    for (int reads = 0; reads < 3; reads++) {
      fetch.take(10, lease -> texts.add(lease.message().text()));
      engine.settle();
    }
    fetch.end(true);
    return texts;
  }

  private void crash() {
    engine.advance(Duration.ofSeconds(1));
    engine = Engine.on(engine.config, log().crash(0), engine.time);
    receipts = new Receipts(1_000);
  }

  @Test
  void popsUseAChangedFilterAtOnceAndAfterACrash() {
    put(EU);
    publishBoth(1);
    assertThat(pop()).containsExactly("eu1");
    put(US);
    publishBoth(2);
    assertThat(pop()).containsExactly("us2");
    crash();
    publishBoth(3);
    assertThat(pop()).containsExactly("us3");
  }

  @Test
  void aFilterThatChangesDuringACheckpointKeepsTheGroupsPosition() {
    put("");
    publishBoth(1);
    assertThat(pop()).containsExactly("eu1", "us1");
    publishBoth(2);
    log()
        .aroundAppend((record, append) -> {
          append.run();
          if (record instanceof LogRecord.CheckpointBegin) {
            access()
                .putGroup(
                    "t", GROUP, Optional.of(US), GroupSettings.unchanged(), Completion.of(_ -> {}));
          }
        });
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
    engine = Engine.on(engine.config, log().crashAfterCheckpoint(), engine.time);
    assertThat(pop()).containsExactly("us2");
  }

  @Test
  void anInvalidFilterChangesNothing() {
    put(EU);
    assertThatThrownBy(() -> put("key ==")).isInstanceOf(BlipException.InvalidRequest.class);
    crash();
    publishBoth(1);
    assertThat(pop()).containsExactly("eu1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", EU})
  void anotherFilterIsRefusedAndSkipsNothing(String own) {
    put(own);
    publishBoth(1);
    assertThatThrownBy(() -> receive(US))
        .isInstanceOf(BlipException.Conflict.class)
        .hasMessageContainingAll(own, US, "blipmq groups settings t --group g --filter");
    assertThatThrownBy(() -> engine.reader("t", GROUP.withFilter(US).withMaxRetries(0)))
        .isInstanceOf(BlipException.Conflict.class);
    assertThat(engine.broker.admin().groupSettings("t", "g").maxRetries()).contains(32);
    assertThat(receive(own.replace(" ", ""))).startsWith("eu1").hasSize(own.isEmpty() ? 2 : 1);
  }

  @Test
  void aConsumerWithoutAFilterTakesItsGroupsEvenAfterACrash() {
    engine.reader("t", GROUP.withFilter(EU)).close();
    publishBoth(1);
    crash();
    assertThat(receive("")).containsExactly("eu1");
  }

  @Test
  void aRestoredLeaseLetsNobodyReplaceTheFilter() {
    put(EU);
    publishBoth(1);
    assertThat(receive(EU)).containsExactly("eu1");
    crash();
    var group = access().findGroup("t", "g").orElseThrow();
    group.leases(new Leases.Terms("lists", Duration.ZERO, _ -> {}));
    engine.settle();
    assertThat(group.hasConsumers()).as("the lease is restored").isTrue();
    assertThatThrownBy(() -> receive(US)).isInstanceOf(BlipException.Conflict.class);
  }
}
