package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.keyspace.EntryReader;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.core.keyspace.Publisher;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.core.topic.BrokerTopic;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** XDEL frees the space of an entry, even if an older one stays. */
final class StreamSpaceTest implements Publisher {
  private static final int LIMIT = 262_144;
  private static final String TEXT = "x".repeat(2_000);

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withMaxBytes(LIMIT), BrokerConfig.defaults(2 << 20));
  private Keyspace keys = openKeys();

  @Override
  public void checkPublish(String topic) {}

  @Override
  public BrokerTopic topicToPublish(String topic) {
    return at.broker().topic(topic);
  }

  private Keyspace openKeys() {
    return Keyspace.open(at.broker(), Duration.ofHours(1), true);
  }

  private Stream stream() {
    return keys.streams().find(LocalCaller.BROKER, "s");
  }

  private StreamId add(String text) {
    keys.streams().toAppend(this, "s", true);
    assertThat(at.publish("s", text)).isNull();
    EntryReader reader = stream().reader();
    return reader
        .forwards(reader.end() - 1, reader.end(), 1, new ReplyBudget(LIMIT), false)
        .getFirst()
        .id();
  }

  private void addAndDelete(int entries) {
    for (int i = 0; i < entries; i++) {
      List<StreamId> added = List.of(add(TEXT));
      assertThat(keys.streams().eraser(LocalCaller.BROKER, "s").delete(added, () -> _ -> {}))
          .isOne();
      at.advance(Duration.ofMillis(100));
    }
  }

  @Test
  void deletedEntriesBehindOthersDoNotFillTheJournal() {
    add("first");
    addAndDelete(3 * LIMIT / TEXT.length());
    add("second");
    addAndDelete(3 * LIMIT / TEXT.length());
    add("third");
    at.seconds(2);
    at.kill();
    keys = openKeys();

    assertThat(stream().length()).isEqualTo(3);
    assertThat(at.poll(at.subscribe("s", SubscribeOptions.group("late"))))
        .map(BrokerOnDisk.Got::text)
        .filteredOn(text -> !text.equals(TEXT))
        .containsExactly("first", "second", "third");
  }
}
