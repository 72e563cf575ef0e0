package io.blipmq.journal.format;

import io.blipmq.api.internal.Patterns;
import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The named values that can follow the body of any record. They add options without a new version
 * of the record. Stateless.
 *
 * <pre>
 *   until the end of the payload:  text name, text value
 * </pre>
 *
 * <p>A broker skips a name that it does not know, unless the name begins with {@code !}: then it
 * refuses to start, and reports the name.
 */
public final class RecordTail {
  /** The lap of a topic's or group's number, unless it is 0. */
  static final String LAP = "!lap";

  /** Marks a pattern topic, with the version of the way in which its messages store their names. */
  static final String PATTERN = "!pattern";

  private static final Map<String, String> PATTERN_VERSION = Map.of(PATTERN, "1");

  /** The time to which a group has yet to skip in a partition, unless it is 0. */
  private static final String NOT_BEFORE = "not-before";

  /** Precedes a session's filter in the name of the offset from which that filter applies. */
  private static final String FILTER_START = "from:";

  /** The offsets of a partition that the journal lacks, unless there are none. */
  private static final String UNLOGGED = "unlogged";

  private RecordTail() {}

  /** Returns the named values that store the unlogged offsets of a partition. */
  static Map<String, String> ofUnlogged(List<Long> spans) {
    return spans.isEmpty()
        ? Map.of()
        : Map.of(UNLOGGED, String.join(",", spans.stream().map(String::valueOf).toList()));
  }

  /** Reads the rest of a partition's state, and returns its unlogged offsets. */
  static List<Long> decodeUnlogged(ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    String text = payload.hasRemaining() ? decode(payload).get(UNLOGGED) : null;
    return text == null
        ? List.of()
        : List.of(text.split(",", -1)).stream().map(Long::valueOf).toList();
  }

  /** Returns the named values of a settlement: its start time, and the starts of filters. */
  static Map<String, String> of(LogRecord.Settle settle) {
    if (settle.notBeforeMillis() == 0 && settle.filterStarts().isEmpty()) {
      return Map.of();
    }
    Map<String, String> tags = new TreeMap<>();
    settle.filterStarts().forEach((filter, from) -> tags.put(FILTER_START + filter, "" + from));
    if (settle.notBeforeMillis() != 0) {
      tags.put(NOT_BEFORE, Long.toString(settle.notBeforeMillis()));
    }
    return Collections.unmodifiableMap(tags);
  }

  /** Reads the rest of a settlement, and returns the whole record. */
  static LogRecord.Settle complete(LogRecord.Settle body, ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    if (!payload.hasRemaining()) {
      return body;
    }
    Map<String, String> tags = decode(payload);
    Map<String, Long> starts = new TreeMap<>();
    tags.forEach((name, value) -> {
      if (name.startsWith(FILTER_START)) {
        starts.put(name.substring(FILTER_START.length()), Long.valueOf(value));
      }
    });
    return new LogRecord.Settle(
        body.subscription(),
        body.topic(),
        body.partition(),
        body.whole(),
        body.floor(),
        body.ranges(),
        body.outcomes(),
        Long.parseLong(tags.getOrDefault(NOT_BEFORE, "0")),
        starts);
  }

  /** Returns the named values that store a lap. */
  static Map<String, String> ofLap(int lap) {
    return lap == 0 ? Map.of() : Map.of(LAP, Integer.toString(lap));
  }

  /** Returns the named values that keep a broker without pattern topics from opening one. */
  static Map<String, String> ofTopic(String name) {
    return Patterns.hasWildcard(name) ? PATTERN_VERSION : Map.of();
  }

  /** Refuses a pattern topic of a later version. */
  static void checkPattern(Map<String, String> tags) throws NewerRecordException {
    String version = tags.get(PATTERN);
    if (version != null && !version.equals(PATTERN_VERSION.get(PATTERN))) {
      throw new NewerRecordException("version " + version + " of pattern topics");
    }
  }

  /** Removes the lap from decoded values, and returns it. */
  static int takeLap(Map<String, String> tags) throws MalformedRecordException {
    String text = tags.remove(LAP);
    int lap = text == null ? 0 : Integer.parseInt(text);
    if (lap < 0) {
      throw new MalformedRecordException("the lap " + lap + " is negative");
    }
    return lap;
  }

  public static long bytes(Map<String, String> tags) {
    long bytes = 0;
    for (Map.Entry<String, String> tag : tags.entrySet()) {
      bytes += TextEncoder.bytes(tag.getKey()) + TextEncoder.bytes(tag.getValue());
    }
    return bytes;
  }

  static void encode(Map<String, String> tags, ByteBuffer target) {
    tags.forEach((name, value) -> {
      TextEncoder.encode(name, target);
      TextEncoder.encode(value, target);
    });
  }

  /** Reads the rest of the payload; {@code known} are the names with {@code !} that it may have. */
  static Map<String, String> decode(ByteBuffer payload, String... known)
      throws MalformedRecordException, NewerRecordException {
    int bytes = payload.remaining();
    Map<String, String> tags = new TreeMap<>();
    while (payload.hasRemaining()) {
      String name =
          payload.remaining() > 2 * Integer.BYTES ? StoredMessageDecoder.text(payload) : "";
      if (name.isEmpty()) {
        throw new MalformedRecordException(bytes + " extra bytes after the record's body");
      }
      tags.put(name, StoredMessageDecoder.text(payload));
    }
    for (String name : tags.keySet()) {
      if (name.startsWith("!") && !List.of(known).contains(name)) {
        throw new NewerRecordException("the option " + name.substring(1));
      }
    }
    return tags;
  }
}
