package io.blipmq.journal;

import static io.blipmq.journal.DamagedJournal.GROUP;
import static io.blipmq.journal.DamagedJournal.QUEUES;
import static io.blipmq.journal.recovery.RecoveryPolicy.SALVAGE;
import static io.blipmq.journal.recovery.RecoveryPolicy.STRICT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.DropStats;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.internal.Plural;
import io.blipmq.journal.BrokerOnDisk.Got;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.tool.Inspection;
import io.blipmq.journal.tool.Progress;
import io.blipmq.journal.tool.Repair;
import io.blipmq.journal.tool.RepairStep;
import io.blipmq.testkit.Sizes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Damages each kind of file at its start, middle and end, by zeros, a flipped bit and truncation.
 * Health and the log name exactly the messages that were hit, and groups get all others.
 */
@Tag("expects:messages_lost")
final class DamageTableTest {
  private static final int BLOCK = 4_096;
  private static final Pattern LOST = Pattern.compile("lost(?:: |=\")([^)\"]+)");
  private static DamagedJournal written;

  private final DamagedJournal journal = written.copy();

  enum Target {
    COMPACTED(DamagedJournal::compacted),
    SEALED_BEFORE_THE_CHECKPOINTS(of -> before(of, checkpoint(of, 2))),
    SEALED_BETWEEN_THE_CHECKPOINTS(of -> before(of, checkpoint(of, 1))),
    SEALED_AFTER_THE_CHECKPOINTS(of -> before(of, of.segments().getLast())),
    NEWEST(of -> of.segments().getLast()),
    LAST_CHECKPOINT(of -> checkpoint(of, 1)),
    SECOND_LAST_CHECKPOINT(of -> checkpoint(of, 2)),
    INDEX(of -> index(before(of, checkpoint(of, 1)))),
    INDEX_OF_COMPACTED(of -> index(of.compacted())),
    RESERVE(_ -> Reserve.NAME),
    RESERVE_FOR_COMPACTION(_ -> CopyReserve.NAME);

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    final Function<DamagedJournal, String> file;

    Target(Function<DamagedJournal, String> file) {
      this.file = file;
    }
  }

  enum Place {
    START,
    MIDDLE,
    END
  }

  enum Harm {
    ZEROS,
    FLIPPED_BIT,
    TRUNCATION
  }

  @BeforeAll
  static void write() throws IOException {
    written = DamagedJournal.write();
  }

  static List<Arguments> table() {
    Stream<Arguments> all =
        Stream.of(Target.values())
            .flatMap(target ->
                Stream.of(Place.values())
                    .flatMap(place ->
                        Stream.of(Harm.values()).map(harm -> Arguments.of(target, place, harm))));
    return Sizes.rows(all.toList());
  }

  private static String checkpoint(DamagedJournal of, int fromLast) {
    return of.checkpoints().reversed().get(fromLast - 1);
  }

  private static String before(DamagedJournal of, String segment) {
    return of.segments().get(of.segments().indexOf(segment) - 1);
  }

  private static String index(String segment) {
    return segment.replace(".wal", ".idx");
  }

  /** Damages a file, or the part of it that is a checkpoint. A segment's start is its version. */
  private void damage(Target target, Place place, Harm harm) {
    String name = target.file.apply(journal);
    byte[] bytes = journal.files.get(name).clone();
    boolean checkpoint =
        target == Target.LAST_CHECKPOINT || target == Target.SECOND_LAST_CHECKPOINT;
    int from = checkpoint ? SegmentDescriptor.HEADER_BYTES : 0;
    int to =
        checkpoint
            ? journal.records(name).stream()
                .filter(one -> one.type() == RecordDescriptor.CHECKPOINT_END)
                .findFirst()
                .orElseThrow()
                .to()
            : bytes.length;
    int zeros = checkpoint ? 20 : Math.min(BLOCK, bytes.length / 4);
    int at =
        switch (place) {
          case START -> harm == Harm.ZEROS ? from : from + SegmentDescriptor.VERSION_OFFSET;
          case MIDDLE -> (from + to) / 2;
          case END -> harm == Harm.ZEROS ? to - zeros : to - 10;
        };
    switch (harm) {
      case ZEROS -> Arrays.fill(bytes, at, at + zeros, (byte) 0);
      case FLIPPED_BIT -> bytes[at] ^= target == Target.COMPACTED ? (byte) 1 : (byte) 2;
      case TRUNCATION -> bytes = Arrays.copyOf(bytes, at);
    }
    journal.files.put(name, bytes);
  }

  private static boolean isTornTail(Target target, Place place, Harm harm) {
    return target == Target.NEWEST && (place == Place.END || harm == Harm.TRUNCATION);
  }

  private static boolean isDamage(Target target, Place place, Harm harm) {
    return target.file.apply(written).endsWith(".wal") && !isTornTail(target, place, harm);
  }

  @ParameterizedTest
  @MethodSource("table")
  void aStartNamesWhatIsLostAndDeliversTheRest(Target target, Place place, Harm harm)
      throws IOException {
    damage(target, place, harm);
    BrokerOnDisk at = journal.start(SALVAGE);
    if (isTornTail(target, place, harm)) {
      assertDelivers(at, journal.lost(), false);
      assertNamesTheEnd(at);
      // After a crash, the same files are only a torn tail.
      journal.files.keySet().removeIf(JournalMarker.CLEAN_END::matches);
      at = journal.start(SALVAGE);
      assertDelivers(at, journal.lost(), false);
      assertThat(at.journal().health().reason()).isEmpty();
      assertThat(at.logged())
          .singleElement()
          .asString()
          .startsWith("event=journal_torn_tail segment=" + target.file.apply(journal));
      return;
    }
    assertDelivers(at, journal.lost(), true);
    assertNames(at, journal.lost());
    if (!isDamage(target, place, harm)) {
      assertThat(at.logged()).isEmpty();
      assertThat(at.journal().health().reason()).isEmpty();
    } else if (target != Target.SECOND_LAST_CHECKPOINT) {
      // Nothing reads that checkpoint while the last one is intact.
      assertThat(at.journal().health().reason()).startsWith("damage was found");
    }
    at.restart();
    assertNames(at, journal.lost());
  }

  @ParameterizedTest
  @MethodSource("table")
  void soDoesALaterStart(Target target, Place place, Harm harm) throws IOException {
    damage(target, place, harm);
    BrokerOnDisk at = journal.start(SALVAGE);
    at.seconds(2);
    at.restart();
    boolean named = !isTornTail(target, place, harm);
    assertDelivers(at, journal.lost(), named);
    if (named && target == Target.NEWEST && !journal.lost().isEmpty()) {
      // Without an index, the hole may have held any offsets that a read finds missing. The first
      // run has read the QoS 0 backlog to learn its age.
      assertNames(at, journal.lost(), List.of("live partition 0 offsets 0 to 676"));
    } else if (named) {
      assertNames(at, journal.lost());
    } else {
      assertNamesTheEnd(at);
    }
  }

  @ParameterizedTest
  @MethodSource("table")
  void soDoVerifyAndRepair(Target target, Place place, Harm harm, @TempDir Path folder)
      throws IOException {
    damage(target, place, harm);
    boolean named = !isTornTail(target, place, harm);
    Map<String, SortedSet<Long>> lost = journal.lost();
    Inspection found = repair(folder);
    assertThat(found.isDamaged()).isEqualTo(isDamage(target, place, harm));
    assertThat(found.hasLoss()).isEqualTo(target.file.apply(written).endsWith(".wal"));
    assertThat(found.lost())
        .map(one -> text(one.topic(), one.from(), one.to()))
        .containsExactlyInAnyOrderElementsOf(texts(named ? lost : Map.of()));
    BrokerOnDisk at = journal.start(STRICT);
    assertDelivers(at, lost, named);
    assertNames(at, named ? lost : Map.of());
  }

  /** Repairs the files, and returns what the repair found. */
  private Inspection repair(Path folder) throws IOException {
    for (var file : journal.files.entrySet()) {
      Files.write(folder.resolve(file.getKey()), file.getValue());
    }
    Inspection found;
    try (Repair repair = Repair.open(folder)) {
      found = repair.inspect(Progress.NONE);
      for (RepairStep step : Repair.steps(found)) {
        repair.apply(step);
      }
      assertThat(repair.inspect(Progress.NONE).isDamaged()).isFalse();
    }
    journal.files.clear();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        journal.files.put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    return found;
  }

  @ParameterizedTest
  @EnumSource(
      names = {"COMPACTED", "SEALED_BETWEEN_THE_CHECKPOINTS", "SEALED_AFTER_THE_CHECKPOINTS"})
  void zerosFromARecordToTheEndAreNamedEvenWithoutTheIndex(Target target) throws IOException {
    String name = target.file.apply(journal);
    byte[] bytes = journal.files.get(name).clone();
    List<DamagedJournal.Stored> records = journal.records(name);
    Arrays.fill(bytes, records.get(records.size() - 8).from(), bytes.length, (byte) 0);
    journal.files.put(name, bytes);
    journal.files.remove(index(name));
    BrokerOnDisk at = journal.start(SALVAGE);
    assertDelivers(at, journal.lost(), true);
    assertNames(at, journal.lost());
  }

  @ParameterizedTest
  @EnumSource(Place.class)
  void twoDamagedCheckpointsLoseNothing(Place place) throws IOException {
    damage(Target.LAST_CHECKPOINT, place, Harm.FLIPPED_BIT);
    damage(
        Target.SECOND_LAST_CHECKPOINT, place == Place.MIDDLE ? Place.END : place, Harm.FLIPPED_BIT);
    journal.checkpoints().reversed().stream()
        .skip(2)
        .forEach(name -> {
          byte[] bytes = journal.files.get(name).clone();
          bytes[SegmentDescriptor.HEADER_BYTES] ^= 1;
          journal.files.put(name, bytes);
        });
    BrokerOnDisk at = journal.start(SALVAGE);
    assertDelivers(at, Map.of(), true);
    assertNames(at, Map.of());
    assertThat(at.journal().damages())
        .hasSameSizeAs(journal.checkpoints())
        .allMatch(one -> one.lostRecords() == 1);
  }

  @Test
  void aLostJobSaysSoAfterItsDamageIsAccepted() throws IOException {
    damage(Target.COMPACTED, Place.MIDDLE, Harm.TRUNCATION);
    BrokerOnDisk at = journal.start(SALVAGE);
    at.kill();
    at.disk().delete(at.journal().damages().getFirst().file());
    at.start();
    assertDelivers(at, journal.lost(), true);
    assertThat(at.journal().health().reason()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZEROS", "TRUNCATION"})
  void aJournalWithoutAnyRecordIsDamaged(Harm harm, @TempDir Path folder) throws IOException {
    journal
        .segments()
        .forEach(name ->
            journal.files.put(
                name, new byte[harm == Harm.ZEROS ? journal.files.get(name).length : 0]));
    assertThatThrownBy(() -> journal.start(STRICT)).hasMessageContaining("are lost");
    BrokerOnDisk at = journal.start(SALVAGE);
    String all = "all topics, groups and messages, because no checkpoint can be read";
    assertThat(named(List.of(at.journal().health().reason()))).containsExactly(all);
    assertThat(named(at.logged())).containsExactly(all);
    assertThat(at.publish("mail", "new")).isNull();
    at.restart();
    assertThat(at.poll(at.subscribe("mail", GROUP))).extracting(Got::text).containsExactly("new");
    assertThat(at.journal().damages()).hasSize(1);
    Inspection found = repair(folder);
    assertThat(found.isDamaged()).isTrue();
    assertThat(found.lost()).as("no topic has a name").isEmpty();
  }

  private void assertDelivers(BrokerOnDisk at, Map<String, SortedSet<Long>> lost, boolean counted) {
    for (String topic : QUEUES) {
      SortedSet<Long> gone = lost.getOrDefault(topic, new TreeSet<>());
      SortedSet<Long> left = written.stored().get(topic);
      left.removeAll(gone);
      assertThat(at.poll(at.subscribe(topic, GROUP)).stream().map(Got::offset).toList())
          .as(topic)
          .isEqualTo(List.copyOf(left));
      assertThat(at.broker().admin().describe(topic).drops())
          .as(topic)
          .isEqualTo(new DropStats(0, 0, 0, 0, 0, counted ? gone.size() : 0));
      if (counted && !gone.isEmpty()) {
        String id = "0-" + gone.getLast();
        assertThat(at.call(() -> at.broker().admin().jobStatus(topic, id, "g")).detail())
            .isEqualTo("the journal could not read it");
      }
    }
  }

  private void assertNamesTheEnd(BrokerOnDisk at) {
    long records = journal.hit(journal.segments().getLast()).size();
    assertThat(at.journal().damages()).extracting(Damage::lostRecords).containsExactly(records);
    assertThat(at.journal().health().reason()).startsWith("damage was found");
    assertThat(named(at.logged()))
        .containsExactly(
            "the last "
                + Plural.plain(records, "record")
                + " before a clean stop, with any number of messages, whose offsets may be reused");
  }

  private static void assertNames(BrokerOnDisk at, Map<String, SortedSet<Long>> lost) {
    assertNames(at, lost, List.of());
  }

  private static void assertNames(
      BrokerOnDisk at, Map<String, SortedSet<Long>> lost, List<String> alsoLogged) {
    assertThat(named(List.of(at.journal().health().reason())))
        .as("health")
        .containsExactlyInAnyOrderElementsOf(texts(lost));
    assertThat(named(at.logged()))
        .as("the log")
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(texts(lost).stream(), alsoLogged.stream()).toList());
  }

  /** Returns the losses that the lines name, each once. */
  private static List<String> named(List<String> lines) {
    return lines.stream()
        .flatMap(line -> LOST.matcher(line).results())
        .flatMap(found -> Stream.of(found.group(1).split("; ")))
        .filter(text -> !text.equals("none known"))
        .distinct()
        .toList();
  }

  private static List<String> texts(Map<String, SortedSet<Long>> lost) {
    List<String> texts = new ArrayList<>();
    lost.forEach((topic, offsets) -> texts.add(text(topic, offsets.getFirst(), offsets.getLast())));
    return texts;
  }

  private static String text(String topic, long first, long last) {
    return "%s partition 0 offsets %d to %d".formatted(topic, first, last);
  }
}
