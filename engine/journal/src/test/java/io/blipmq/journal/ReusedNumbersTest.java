package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipt;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.Serials;
import io.blipmq.core.registry.Numbering;
import io.blipmq.core.registry.SerialCounter;
import io.blipmq.core.registry.recovery.EngineNeeds;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker that has used all its topic and subscription numbers. */
final class ReusedNumbersTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final BrokerOnDisk on =
      new BrokerOnDisk(
          JournalConfig.of(Path.of("unused"), FsyncPolicy.parse("always"))
              .withSegmentBytes(4_096)
              .withMaxBytes(1 << 18),
          BrokerConfig.defaults(8 << 20));
  private final Receipts receipts = new Receipts(100);

  private Numbering numbering() {
    return ((EngineNeeds) on.broker().explainer().engine().needs()).topics().numbering();
  }

  private void useUpNumbers() {
    for (SerialCounter counter : List.of(numbering().topics(), numbering().subscriptions())) {
      counter.reach(Serials.of(Serials.lap(counter.last()), Integer.MAX_VALUE));
    }
  }

  private void restart(boolean afterCheckpoints) {
    for (int i = 0; afterCheckpoints && i < 100; i++) {
      on.publish("filler", "x".repeat(3_000));
      on.seconds(1);
    }
    on.restart();
  }

  private List<String> texts(String topic) {
    return on.poll(on.subscribe(topic, GROUP)).stream().map(BrokerOnDisk.Got::text).toList();
  }

  private BrokerAccess access() {
    return on.broker().access(LocalCaller.BROKER);
  }

  private List<Receipt> fetch(String pattern) {
    Fetch fetch = access().fetch(receipts, pattern, GROUP, "", () -> {});
    List<Receipt> taken = new ArrayList<>();
    assertThat(fetch.take(1, lease -> taken.add(fetch.receipt(lease)))).isOne();
    fetch.end(true);
    return taken;
  }

  private boolean acknowledges(String pattern, List<Receipt> taken) {
    var result = access().settle(receipts, pattern, taken, Disposition.ACCEPT);
    on.seconds(1);
    return result.resultNow().unknown().isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupsOfAllLapsKeepTheirPositions(boolean checkpoints) {
    List<String> topics = List.of("a", "b", "c");
    for (String topic : topics) {
      on.publish(topic, "done");
      on.poll(on.subscribe(topic, GROUP)).forEach(BrokerOnDisk.Got::accept);
      on.publish(topic, "waits in " + topic);
      useUpNumbers();
    }
    on.seconds(1);
    restart(checkpoints);

    topics.forEach(topic -> assertThat(texts(topic)).containsExactly("waits in " + topic));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTopicInheritsNeitherMessagesNorDeduplicationIds(boolean checkpoints) {
    for (int lap = 0; lap < 3; lap++) {
      on.subscribe("t", GROUP);
      on.publish("t", Message.builder("lap " + lap).header(Message.DEDUP_ID, "same"));
      on.subscribe("pin", GROUP);
      on.publish("pin", "keeps the segment");
      restart(checkpoints);
      on.publish("t", Message.builder("duplicate").header(Message.DEDUP_ID, "same"));

      assertThat(on.broker().topic("t").id()).isOne();
      assertThat(texts("t")).containsExactly("lap " + lap);
      assertThat(on.broker().topic("t").endOffset())
          .isEqualTo(lap == 0 ? 1 : 1_000_000_000_000L + lap);
      on.broker().admin().delete("t");
      restart(checkpoints);
      useUpNumbers();
    }
  }

  @Test
  void aGroupRefusesTheReceiptsOfItsNumbersLastOwner() {
    on.publish("t", "job");
    List<Receipt> old = fetch("t");
    on.broker().deleteGroup("t", "g");
    useUpNumbers();
    List<Receipt> current = fetch("t");

    assertThat(current.getFirst().group()).isEqualTo(old.getFirst().group());
    assertThat(acknowledges("t", old)).isFalse();
    assertThat(acknowledges("t", current)).isTrue();
  }

  @Test
  void aTopicRefusesTheReceiptsOfItsNumbersLastOwner() {
    on.publish("t/old", "job");
    List<Receipt> old = fetch("t/#");
    on.broker().admin().delete("t/old");
    useUpNumbers();
    on.publish("t/new", "job");
    List<Receipt> current = fetch("t/#");

    assertThat(current.getFirst().topic()).isEqualTo(old.getFirst().topic());
    assertThat(acknowledges("t/#", old)).isFalse();
    assertThat(acknowledges("t/#", current)).isTrue();
  }

  @Test
  void aNumberIsNotReusedRightAfterItsRelease() {
    on.subscribe("t", GROUP);
    useUpNumbers();
    on.broker().admin().delete("t");

    assertThat(on.subscribe("t", GROUP).subscription().id()).isEqualTo(2);
    assertThat(on.broker().topic("t").id()).isEqualTo(2);
  }

  @Test
  void aReadFromOffsetZeroFindsNothingOfTheNumbersLastOwner() {
    on.publish("old", "secret");
    on.broker().admin().delete("old");
    useUpNumbers();
    on.subscribe("new", GROUP);
    on.publish("new", "own");
    Partition partition = on.broker().topic("new").partitions().getFirst();
    var all = new PageRequest(partition, 0, partition.visible(), 0, Integer.MAX_VALUE, false);
    var read = partition.services().reads().readLog(all);
    on.pump();

    assertThat(read.resultNow().size()).isOne();
    assertThat(read.resultNow().message(0).text()).isEqualTo("own");
    assertThat(partition.need(0, 0)).isEqualTo(LogNeeds.Need.NONE);
  }
}
