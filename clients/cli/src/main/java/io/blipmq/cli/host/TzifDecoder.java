package io.blipmq.cli.host;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Decodes a compiled time zone (TZif, RFC 9636). The rules give the right offset for every instant,
 * but do not tell daylight saving time from standard time.
 */
final class TzifDecoder {
  private static final int MAGIC = 0x545a6966;
  private static final int COUNTS_OFFSET = 20;
  private static final int TYPE_BYTES = 6;

  /** Older files mark the beginning of time with a transition that Java cannot represent. */
  private static final long EARLIEST_SECOND = -(1L << 40);

  private TzifDecoder() {}

  /** The numbers of entries in a data block. */
  private record Counts(int indicators, int leapSeconds, int times, int types, int characters) {
    static Counts read(ByteBuffer in) throws IOException {
      int start = in.position();
      if (in.getInt() != MAGIC || in.get() < '2') {
        throw new IOException("not a TZif file of version 2 or later");
      }
      in.position(start + COUNTS_OFFSET);
      return new Counts(
          in.getInt() + in.getInt(), in.getInt(), in.getInt(), in.getInt(), in.getInt());
    }

    int blockBytes(int timeBytes) {
      return times * (timeBytes + 1)
          + types * TYPE_BYTES
          + characters
          + leapSeconds * (timeBytes + Integer.BYTES)
          + indicators;
    }
  }

  /**
   * Returns the rules in a file.
   *
   * @throws IOException if the bytes are not a valid zone
   */
  static ZoneRules decode(byte[] file) throws IOException {
    try {
      ByteBuffer in = ByteBuffer.wrap(file);
      int oldBlockBytes = Counts.read(in).blockBytes(Integer.BYTES);
      in.position(in.position() + oldBlockBytes);
      Counts counts = Counts.read(in);
      int times = in.position();
      int indexes = times + counts.times() * Long.BYTES;
      int types = indexes + counts.times();
      NavigableMap<Long, ZoneOffset> offsets = new TreeMap<>();
      offsets.put(EARLIEST_SECOND, ZoneOffset.ofTotalSeconds(in.getInt(types)));
      for (int i = 0; i < counts.times(); i++) {
        int type = types + Byte.toUnsignedInt(in.get(indexes + i)) * TYPE_BYTES;
        offsets.put(
            Math.max(EARLIEST_SECOND, in.getLong(times + i * Long.BYTES)),
            ZoneOffset.ofTotalSeconds(in.getInt(type)));
      }
      in.position(times + counts.blockBytes(Long.BYTES));
      String footer = StandardCharsets.US_ASCII.decode(in).toString();
      if (footer.length() < 2 || !footer.endsWith("\n")) {
        throw new IOException("the TZif file is truncated");
      }
      offsets.putAll(PosixZone.transitionsAfter(footer.strip(), offsets.lastKey()));
      return rules(offsets);
    } catch (BufferUnderflowException
        | IndexOutOfBoundsException
        | IllegalArgumentException
        | DateTimeException e) {
      throw new IOException("the TZif file is damaged", e);
    }
  }

  private static ZoneRules rules(NavigableMap<Long, ZoneOffset> offsets) {
    ZoneOffset first = offsets.firstEntry().getValue();
    ZoneOffset before = first;
    List<ZoneOffsetTransition> transitions = new ArrayList<>();
    for (Map.Entry<Long, ZoneOffset> next : offsets.entrySet()) {
      if (!next.getValue().equals(before)) {
        LocalDateTime local = LocalDateTime.ofEpochSecond(next.getKey(), 0, before);
        transitions.add(ZoneOffsetTransition.of(local, before, next.getValue()));
        before = next.getValue();
      }
    }
    return ZoneRules.of(first, first, transitions, transitions, List.of());
  }
}
