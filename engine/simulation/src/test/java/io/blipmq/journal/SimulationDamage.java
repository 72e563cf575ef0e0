package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.segment.StoredSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * Flips a bit among the old records of a history's journal, and compares the brokers that start on
 * a damaged and an intact copy. The damaged one must start, change no message, keep the later
 * records, report any loss, also to a subscriber, and give no old message to a new topic.
 */
record SimulationDamage(SimulationPlan plan, SimulationTime time, Random random) {
  private static final int NEW_TOPICS = 4;

  private record Place(long topic, int partition, long offset) {}

  private record Contents(Map<Place, String> messages, boolean reportsDamage, boolean cutOff) {}

  void check(Journal journal) {
    SimulationDisk stopped;
    try (LogSnapshot snapshot = journal.snapshot()) {
      stopped = SimulationDisk.of(random, snapshot);
    }
    // A clean stop syncs the records. Before that, recovery takes damage for a power cut.
    Journal copy = Journal.openStepped(plan.journal(time::nanos), stopped);
    Broker.open(plan.broker(), Optional.of(copy), time.environment()).close();
    List<StoredSegment> segments = copy.segments();
    if (segments.size() < 2) {
      return;
    }
    SimulationDisk disk = stopped.afterPowerCut();
    Contents intact = read(stopped.afterPowerCut());
    flipBit(disk, segments.get(random.nextInt(segments.size() - 1)));
    Contents damaged = read(disk);
    assertThat(damaged.cutOff).as("intact records cut off behind the damage").isFalse();
    assertThat(intact.reportsDamage).as("damage on the intact copy").isFalse();
    intact.messages.forEach((place, text) -> {
      if (damaged.messages.containsKey(place) || !damaged.reportsDamage) {
        assertThat(damaged.messages.get(place)).as("%s after damage", place).isEqualTo(text);
      }
    });
  }

  private void flipBit(SimulationDisk disk, StoredSegment segment) {
    String name = segment.file();
    try (SegmentFile file = disk.open(name)) {
      long position = random.nextLong(file.size());
      SimulationTrace.say("damage %s at %d", name, position);
      ByteBuffer one = ByteBuffer.allocate(1);
      var _ = file.read(one, position);
      file.write(one.put(0, (byte) (one.get(0) ^ (1 << random.nextInt(8)))).clear(), position);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Contents read(SimulationDisk disk) {
    Journal journal =
        Journal.openStepped(plan.journal(time::nanos).withRecovery(RecoveryPolicy.SALVAGE), disk);
    try (Broker broker = Broker.open(plan.broker(), Optional.of(journal), time.environment())) {
      Map<Place, String> messages = new HashMap<>();
      for (BrokerTopic topic : broker.explainer().engine().topics()) {
        topic
            .partitions()
            .forEach(one -> messages.putAll(read(journal, one, one.firstKept(), one.visible())));
      }
      if (!journal.damages().isEmpty()) {
        broker.explainer().engine().topics().forEach(topic -> replay(broker, journal, topic));
      }
      SimulationAge.apply(broker, random);
      for (int i = 0;
          i < NEW_TOPICS
              && !broker.budget().state().isShort()
              && broker.budget().bytesUntilShort() > 0;
          i++) {
        Partition fresh = broker.topic("after-damage-" + i).partitions().getFirst();
        assertThat(read(journal, fresh, 0, Long.MAX_VALUE)).as("a new topic").isEmpty();
      }
      SimulationTrace.say("the copy has %d messages; %s", messages.size(), journal.health());
      boolean cutOff = disk.names().stream().anyMatch(name -> name.startsWith("unsynced-"));
      return new Contents(messages, !journal.damages().isEmpty(), cutOff);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void replay(Broker broker, Journal journal, BrokerTopic topic) {
    if (!broker.budget().state().isShort() && broker.budget().bytesUntilShort() > 0) {
      var earliest = SubscribeOptions.unnamed().from(StartPosition.earliest());
      if (!new SimulationPage(topic.name(), earliest).visit(broker, journal::stepReading)) {
        assertThat(topic.partitions())
            .as("a replay of %s without a gap", topic.name())
            .allMatch(one -> one.countLost(one.firstKept(), one.visible()) == 0);
      }
    }
  }

  private static Map<Place, String> read(
      Journal journal, Partition partition, long from, long end) {
    Map<Place, String> messages = new HashMap<>();
    var request = new PageRequest(partition, from, end, 0, Integer.MAX_VALUE, false);
    var read = partition.services().reads().readLog(request);
    while (journal.stepReading()) {}
    LogPage page = read.resultNow();
    for (int i = 0; i < page.size(); i++) {
      var place = new Place(partition.topic().serial(), partition.index(), page.offset(i));
      messages.put(place, page.message(i).text());
    }
    return messages;
  }
}
