package io.blipmq.journal;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** The files of a small journal that a seed writes, stops and damages. */
final class DamagedSample {
  private static final LogRecord TOPIC =
      new LogRecord.TopicCreated(1, "orders", TopicOptions.defaults());

  enum Stop {
    CLEAN,
    KILL,
    POWER_CUT
  }

  enum Harm {
    FLIPPED_BIT,
    ZEROS,
    NOISE,
    HEADER,
    MALFORMED_RECORD,
    CUT_ANYWHERE,
    CUT_BETWEEN_RECORDS,
    ZEROS_BEHIND,
    NOISE_BEHIND,
    DELETED
  }

  final SortedMap<String, byte[]> files = new TreeMap<>();

  /** What has happened to the journal, for the message of a failure. */
  final List<String> story = new ArrayList<>();

  private final RandomGenerator random;

  DamagedSample(long seed) {
    random = new SplittableRandom(seed);
    story.add("seed " + seed);
  }

  <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Writes some segments of messages under a sync policy, with checkpoints between them. */
  void write(String policy, int checkpoints, Stop stop) throws IOException {
    story.add("%s, %d checkpoints, %s".formatted(policy, checkpoints, stop));
    var disk = new MemoryDisk();
    try (Journal journal = Journal.openStepped(LogOnDisk.config(policy), disk)) {
      journal.replay((_, _) -> {});
      append(journal, TOPIC);
      long offset = 0;
      for (int number = 0; number <= checkpoints; number++) {
        if (number > 0) {
          append(journal, new LogRecord.CheckpointBegin(number, 1, 0, 0));
          append(journal, TOPIC);
          append(journal, new LogRecord.CheckpointEnd(number));
        }
        for (int left = random.nextInt(5, 30); left > 0; left--) {
          String text = offset + "x".repeat(random.nextInt(900));
          Message message = Message.builder(text).createdMillis(1).build();
          append(journal, new LogRecord.Publish(1, 0, offset, 0, 0, List.of(message)));
          offset++;
        }
      }
      take(stop == Stop.POWER_CUT ? disk.afterPowerCut(random) : disk);
    }
    if (stop == Stop.CLEAN) {
      take(disk);
    }
    // The identity is random, and no verdict depends on it.
    files.keySet().removeIf(name -> JournalMarker.IDENTITY.matches(name) || !isOfTheLog(name));
  }

  private static boolean isOfTheLog(String name) {
    return Character.isDigit(name.charAt(0));
  }

  private static void append(Journal journal, LogRecord record) {
    journal.append(record, Durability.MEMORY, new Answers().listener(0));
    while (journal.stepWriter() || journal.stepReading()) {}
  }

  private List<String> segments() {
    return files.keySet().stream().filter(name -> name.endsWith(SegmentDescriptor.SUFFIX)).toList();
  }

  /** Returns the segments that a start reads in full: those from the last checkpoint on. */
  List<String> replayed() {
    int type = SegmentDescriptor.HEADER_BYTES + RecordDescriptor.TYPE_OFFSET;
    List<String> replayed = new ArrayList<>();
    for (String name : segments()) {
      byte[] bytes = files.get(name);
      if (bytes.length > type && bytes[type] == RecordDescriptor.CHECKPOINT_BEGIN) {
        replayed.clear();
      }
      replayed.add(name);
    }
    return replayed;
  }

  void damage(String segment, Harm harm) {
    byte[] bytes = files.getOrDefault(segment, new byte[0]).clone();
    if (bytes.length <= SegmentDescriptor.HEADER_BYTES) {
      return;
    }
    int at = random.nextInt(SegmentDescriptor.HEADER_BYTES, bytes.length);
    int length = random.nextInt(1, 1_500);
    int to = Math.min(bytes.length, at + length);
    story.add("%s in %s near %d".formatted(harm, segment, at));
    switch (harm) {
      case FLIPPED_BIT -> bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      case ZEROS -> Arrays.fill(bytes, at, to, (byte) 0);
      case NOISE -> fillWithNoise(bytes, at, to);
      case HEADER -> bytes[random.nextInt(SegmentDescriptor.HEADER_BYTES)] ^= 1;
      case MALFORMED_RECORD -> malform(bytes, recordAt(bytes, at));
      case CUT_ANYWHERE -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
      case CUT_BETWEEN_RECORDS -> bytes = Arrays.copyOf(bytes, recordAt(bytes, at));
      case ZEROS_BEHIND -> bytes = Arrays.copyOf(bytes, bytes.length + length);
      case NOISE_BEHIND -> {
        bytes = Arrays.copyOf(bytes, bytes.length + length);
        fillWithNoise(bytes, bytes.length - length, bytes.length);
      }
      case DELETED -> {
        if (segments().size() > 1) {
          files.remove(segment);
          return;
        }
      }
    }
    files.put(segment, bytes);
  }

  private void fillWithNoise(byte[] bytes, int from, int to) {
    for (int at = from; at < to; at++) {
      bytes[at] = (byte) random.nextInt();
    }
  }

  /** Returns the start of the last record that begins at or before a position. */
  private static int recordAt(byte[] bytes, int position) {
    int start = SegmentDescriptor.HEADER_BYTES;
    for (int end = endOf(bytes, start); end > 0 && end <= position; end = endOf(bytes, start)) {
      start = end;
    }
    return start;
  }

  /** Returns the end of the record at a position, or 0 if its length is impossible. */
  private static int endOf(byte[] bytes, int start) {
    int room = bytes.length - start - RecordDescriptor.HEADER_BYTES;
    int length = room < 0 ? 0 : buffer(bytes).getInt(start + RecordDescriptor.LENGTH_OFFSET);
    return length < RecordDescriptor.PREFIX_BYTES || length > room
        ? 0
        : start + RecordDescriptor.HEADER_BYTES + length;
  }

  /** Gives a publish a body that cannot be decoded, and the right checksum. */
  private static void malform(byte[] bytes, int start) {
    int end = endOf(bytes, start);
    if (end > 0 && bytes[start + RecordDescriptor.TYPE_OFFSET] == RecordDescriptor.PUBLISH) {
      Arrays.fill(bytes, start + RecordDescriptor.BODY_OFFSET + 2 * Long.BYTES, end, (byte) 0x7F);
      ByteBuffer buffer = buffer(bytes);
      int crc = RecordDescriptor.checksum(buffer, start, end, new CRC32());
      buffer.putInt(start + RecordDescriptor.CRC_OFFSET, crc);
    }
  }

  private static ByteBuffer buffer(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  MemoryDisk disk() {
    var disk = new MemoryDisk();
    files.forEach(disk::put);
    return disk;
  }

  void take(MemoryDisk disk) throws IOException {
    files.clear();
    for (String name : disk.names()) {
      files.put(name, disk.content(name));
    }
  }

  void writeTo(Path folder) throws IOException {
    for (var file : files.entrySet()) {
      Files.write(folder.resolve(file.getKey()), file.getValue());
    }
  }

  static MemoryDisk diskOf(Path folder) throws IOException {
    var disk = new MemoryDisk();
    try (Stream<Path> all = Files.list(folder)) {
      for (Path file : all.sorted().toList()) {
        disk.put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    return disk;
  }
}
