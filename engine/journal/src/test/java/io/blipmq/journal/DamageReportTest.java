package io.blipmq.journal;

import static io.blipmq.journal.DamagedJournal.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.journal.BrokerOnDisk.Got;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damage that takes more than a topic's ordinary messages, or that no start finds. */
final class DamageReportTest {
  private static final String FIRST = SegmentDescriptor.name(1);
  private static final String TEXT = "x".repeat(4_000);

  private final BrokerOnDisk at = DamagedJournal.broker(RecoveryPolicy.SALVAGE);

  private static int position(MemoryDisk disk, String text) {
    return new String(disk.content(FIRST), StandardCharsets.ISO_8859_1).indexOf(text);
  }

  /** Overwrites part of the first segment, also for a broker that has it open. */
  private static void zero(MemoryDisk disk, int from, int to) throws IOException {
    try (var file = disk.open(FIRST)) {
      file.write(ByteBuffer.allocate(to - from), from);
    }
  }

  private void zero(String text) throws IOException {
    int from = position(at.disk(), text);
    zero(at.disk(), from, from + text.length());
  }

  private int endOfRecordWith(String text) {
    ByteBuffer bytes = ByteBuffer.wrap(at.disk().content(FIRST)).order(ByteOrder.LITTLE_ENDIAN);
    int end = SegmentDescriptor.HEADER_BYTES;
    while (end < position(at.disk(), text)) {
      end += RecordDescriptor.HEADER_BYTES + bytes.getInt(end + RecordDescriptor.LENGTH_OFFSET);
    }
    return end;
  }

  private void fillSegment() {
    for (int i = 0; i < 20; i++) {
      at.publish("filler", TEXT);
    }
  }

  @Test
  @Tag("expects:journal_damaged")
  @Tag("expects:journal_end_lost")
  @Tag("expects:journal_messages_lost")
  void aSingleSegmentOfZerosIsDamage() {
    MemoryDisk disk = LogOnDisk.with("one", "two");
    disk.put(FIRST, new byte[disk.content(FIRST).length]);
    JournalConfig salvage = LogOnDisk.config("none");

    assertThatThrownBy(() -> LogOnDisk.read(salvage.withRecovery(RecoveryPolicy.STRICT), disk))
        .hasMessageContaining("is damaged at offset 0");
    try (Journal journal = LogOnDisk.open(salvage, disk)) {
      assertThat(journal.damages()).containsExactly(new Damage(1, 0, 1, 1));
      assertThat(journal.health().reason()).contains("lost: all topics, groups and messages");
    }
  }

  @Test
  void aPowerCutBeforeTheFirstSyncIsNot() {
    JournalConfig strict = LogOnDisk.config("none").withRecovery(RecoveryPolicy.STRICT);
    var disk = new MemoryDisk();
    try (Journal journal = LogOnDisk.open(strict, disk)) {
      LogOnDisk.append(journal, TEXT, TEXT, TEXT);
      for (int seed = 0; seed < 200; seed++) {
        try (Journal next = LogOnDisk.open(strict, disk.afterPowerCut(new Random(seed)))) {
          assertThat(next.health().reason()).as("seed %d", seed).isEmpty();
        }
      }
    }
  }

  @Test
  void zerosFromARecordToTheEndOfTheNewestSegmentAreLoggedAsATornTail() throws IOException {
    at.publish("mail", "kept");
    at.kill();
    at.start();
    at.journal().close();
    byte[] bytes = at.disk().content(FIRST);
    at.kill();
    at.disk().put(FIRST, Arrays.copyOf(bytes, bytes.length + 100));
    at.logged().clear();
    at.start();

    assertThat(at.logged())
        .singleElement()
        .asString()
        .startsWith(
            "event=journal_torn_tail segment=%s offset=%d bytes=100 "
                .formatted(FIRST, bytes.length));
    assertThat(at.journal().health().reason()).isEmpty();
  }

  @Test
  void aMissingNewestSegmentIsLoggedAsATornTailOnce() throws IOException {
    fillSegment();
    at.kill();
    List<String> segments =
        at.disk().names().stream().filter(name -> name.endsWith(".wal")).sorted().toList();
    at.disk().delete(segments.getLast());
    at.logged().clear();
    at.start();
    at.kill();
    at.start();

    assertThat(at.logged())
        .filteredOn(line -> line.contains("the segment after this one is missing"))
        .singleElement()
        .asString()
        .startsWith("event=journal_torn_tail segment=" + segments.get(segments.size() - 2));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("expects:messages_lost")
  void aNewJobDoesNotInheritTheDeliveryOfALostOne(boolean hasFailed) throws IOException {
    SubscribeOptions jobs = SubscribeOptions.group("workers").forJobs();
    ConsumerState worker = at.subscribe("mail", jobs);
    at.publish("mail", "the lost job");
    Got job = at.poll(worker).getFirst();
    if (hasFailed) {
      worker.settle(
          job.cursor(), job.offset(), job.offset(), Disposition.retry(60_000, "no route to host"));
    }
    at.seconds(1);
    at.publish("filler", "later");
    at.seconds(1);
    at.kill();
    zero("the lost job");
    at.start();
    at.publish("mail", "a new job");

    assertThat(at.poll(at.subscribe("mail", jobs)))
        .extracting(Got::offset, Got::text)
        .containsExactly(tuple(job.offset() + 1, "a new job"));
  }

  @Test
  void errorTextsAndDelayedMessagesAreNamedInWords() throws IOException {
    ConsumerState worker = at.subscribe("mail", GROUP);
    at.publish("mail", "job");
    Got job = at.poll(worker).getFirst();
    worker.settle(
        job.cursor(), job.offset(), job.offset(), Disposition.retry(60_000, "no route to host"));
    at.seconds(1);
    at.publish("mail", Message.builder("reminder").delayMillis(86_400_000));
    fillSegment();
    at.kill();
    zero("no route to host");
    zero("reminder");
    at.start();

    assertThat(at.journal().health().reason())
        .contains("(lost: error texts of failed attempts; delayed messages of mail)");
  }

  @Test
  void aTopicWhoseCreationIsLostIsCountedAndNobodyInheritsItsMessages() throws IOException {
    at.publish("filler", "first");
    at.publish("secrets", "old");
    at.publish("filler", "last");
    at.kill();
    zero("secrets");
    at.start();

    assertThat(at.journal().health().reason())
        .contains("(lost: the name and all messages of 1 topic)");
    at.publish("fresh", "new");
    fillSegment();
    at.restart();
    assertThat(at.poll(at.subscribe("fresh", GROUP))).extracting(Got::text).containsExactly("new");
    assertThat(at.journal().health().reason())
        .contains("(lost: the name and all messages of 1 topic)");
  }

  @Test
  void soIsAGroup() throws IOException {
    ConsumerState worker = at.subscribe("mail", SubscribeOptions.group("senders"));
    at.publish("mail", "job");
    at.poll(worker).forEach(Got::accept);
    at.seconds(1);
    at.publish("mail", "last");
    at.kill();
    zero("senders");
    at.start();

    assertThat(at.journal().health().reason()).contains("(lost: the name and position of 1 group)");
  }

  @Test
  @Tag("expects:messages_lost")
  void theOffsetsOfATopicsLostLastMessagesAreNotUsedAgain() throws IOException {
    at.subscribe("mail", GROUP).close();
    at.publish("mail", "first");
    at.publish("mail", "second");
    fillSegment();
    at.kill();
    zero("second");
    at.start();
    at.publish("mail", "third");

    assertThat(at.journal().health().reason()).contains("(lost: mail partition 0 offsets 1 to 1)");
    assertThat(at.poll(at.subscribe("mail", GROUP)))
        .extracting(Got::offset)
        .containsExactly(0L, 2L);
  }

  @Test
  @Tag("expects:journal_damaged")
  void aCompactionDoesNotTakeZeroedRecordsForTheEndOfASegment() throws IOException {
    at.subscribe("mail", GROUP).close();
    ConsumerState worker = at.subscribe("busy", GROUP);
    at.publish("busy", "x".repeat(60_000));
    at.publish("mail", "first");
    at.publish("mail", "second");
    at.publish("busy", "x".repeat(60_000));
    zero(at.disk(), endOfRecordWith("first"), at.disk().content(FIRST).length);
    for (int i = 0; i < 600; i++) {
      at.publish("busy", TEXT);
      at.publish("mail", "keeps its segment");
      at.poll(worker).forEach(Got::accept);
      at.advance(Duration.ofMillis(100));
    }

    assertThat(at.journal().health().reason()).contains("(lost: mail partition 0 offsets 1 to 1)");
  }
}
