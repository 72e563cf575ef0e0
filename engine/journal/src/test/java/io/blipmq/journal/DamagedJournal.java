package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.BrokerOnDisk.Got;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.segment.RecordView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The files of a broker's journal, to be damaged. It knows the intact bytes, so it can say which
 * messages the damage has hit without asking the journal.
 */
final class DamagedJournal {
  /** The topics whose messages all wait for the group. */
  static final List<String> QUEUES = List.of("mail", "invoices");

  static final SubscribeOptions GROUP =
      SubscribeOptions.group("g")
          .withAckDeadline(Duration.ofDays(100))
          .from(new StartPosition.Earliest());

  private static final int SEGMENT = 64 << 10;
  private static final String TEXT = "x".repeat(700);

  /** The topics by their numbers, from 1. */
  private static final List<String> TOPICS = List.of("busy", "mail", "invoices", "live");

  private final SortedMap<String, byte[]> intact;
  final SortedMap<String, byte[]> files;

  /** A record's place in its segment, and the messages of a topic in it. */
  record Stored(int from, int to, byte type, String topic, long first, long end) {}

  private DamagedJournal(SortedMap<String, byte[]> intact) {
    this.intact = intact;
    files = new TreeMap<>(intact);
  }

  DamagedJournal copy() {
    return new DamagedJournal(intact);
  }

  static BrokerOnDisk broker(RecoveryPolicy policy) {
    return new BrokerOnDisk(
        LogOnDisk.config("always")
            .withSegmentBytes(SEGMENT)
            .withMaxBytes(40 * SEGMENT)
            .withRecovery(policy),
        BrokerConfig.defaults(4 << 20));
  }

  /**
   * Writes a journal that lacks its first segments, and has a compacted one, sealed ones before,
   * between and after its last two checkpoints, and a newest one that is half full.
   */
  static DamagedJournal write() throws IOException {
    BrokerOnDisk at = broker(RecoveryPolicy.STRICT);
    ConsumerState worker = at.subscribe("busy", GROUP);
    TOPICS.stream().skip(1).forEach(topic -> at.subscribe(topic, GROUP).close());
    for (int i = 0; i < 600; i++) {
      assertThat(at.publish("busy", "x".repeat(4_000))).isNull();
      if (i >= 100 && i < 300 && i % 3 == 0) {
        publishJobs(at);
      }
      at.poll(worker).forEach(Got::accept);
      at.advance(Duration.ofMillis(100));
    }
    for (int i = 0;
        i < 520 || at.journal().stats().sinceCheckpointBytes() / (SEGMENT / 4) != 10;
        i++) {
      publishJobs(at);
      at.advance(Duration.ofMillis(100));
    }
    at.kill();
    at.start();
    at.journal().close();
    SortedMap<String, byte[]> files = new TreeMap<>();
    for (String name : at.disk().names()) {
      files.put(name, at.disk().content(name));
    }
    return new DamagedJournal(files);
  }

  private static void publishJobs(BrokerOnDisk at) {
    QUEUES.forEach(topic -> assertThat(at.publish(topic, TEXT)).isNull());
    at.publish("live", Message.builder("never stored").qos(QoS.AT_MOST_ONCE));
  }

  /** Starts a broker on the files. */
  BrokerOnDisk start(RecoveryPolicy policy) throws IOException {
    BrokerOnDisk at = broker(policy);
    at.advance(Duration.ofMinutes(5));
    at.kill();
    for (String name : at.disk().names()) {
      at.disk().delete(name);
    }
    files.forEach(at.disk()::put);
    at.start();
    return at;
  }

  List<String> segments() {
    return intact.keySet().stream()
        .filter(name -> name.endsWith(SegmentDescriptor.SUFFIX))
        .toList();
  }

  List<String> checkpoints() {
    return segments().stream()
        .filter(name -> records(name).getFirst().type() == RecordDescriptor.CHECKPOINT_BEGIN)
        .toList();
  }

  /** Returns the largest compacted segment. */
  String compacted() {
    return segments().stream()
        .filter(name ->
            intact.get(name)[SegmentDescriptor.VERSION_OFFSET]
                == SegmentDescriptor.COMPACTED_VERSION)
        .max((one, other) -> intact.get(one).length - intact.get(other).length)
        .orElseThrow();
  }

  List<Stored> records(String segment) {
    ByteBuffer bytes = ByteBuffer.wrap(intact.get(segment)).order(ByteOrder.LITTLE_ENDIAN);
    List<Stored> records = new ArrayList<>();
    var view = new RecordView();
    for (int at = SegmentDescriptor.HEADER_BYTES; at < bytes.limit(); at = records.getLast().to()) {
      int to =
          at + RecordDescriptor.HEADER_BYTES + bytes.getInt(at + RecordDescriptor.LENGTH_OFFSET);
      byte type = bytes.get(at + RecordDescriptor.TYPE_OFFSET);
      records.add(
          view.on(bytes.position(at)) && view.topic() != LogRecord.Publish.ERRORS
              ? new Stored(at, to, type, TOPICS.get(view.topic() - 1), view.first(), view.end())
              : new Stored(at, to, type, "", 0, 0));
    }
    return records;
  }

  /** Returns the records of a segment whose bytes have changed or are gone. */
  List<Stored> hit(String segment) {
    byte[] now = files.get(segment);
    return records(segment).stream()
        .filter(one ->
            now.length < one.to()
                || !Arrays.equals(
                    now, one.from(), one.to(), intact.get(segment), one.from(), one.to()))
        .toList();
  }

  /** Returns the offsets in the records that were hit, by topic. */
  Map<String, SortedSet<Long>> lost() {
    return offsets(segments().stream().flatMap(name -> hit(name).stream()).toList());
  }

  /** Returns all offsets that the intact journal holds, by topic. */
  Map<String, SortedSet<Long>> stored() {
    return offsets(segments().stream().flatMap(name -> records(name).stream()).toList());
  }

  private static Map<String, SortedSet<Long>> offsets(List<Stored> records) {
    Map<String, SortedSet<Long>> offsets = new TreeMap<>();
    for (Stored one : records) {
      for (long offset = one.first(); offset < one.end(); offset++) {
        offsets.computeIfAbsent(one.topic(), _ -> new TreeSet<>()).add(offset);
      }
    }
    return offsets;
  }
}
