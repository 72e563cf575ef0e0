package io.blipmq.api.internal;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;

/**
 * Builds a journal's files from a line such as {@code id:7 1:abc reclaimed:4 9:d}, which has an
 * identity, two segments, and the marker of a deleted one. A segment's characters are:
 *
 * <pre>
 *   a to z   a data record             C   the segment is compacted
 *   G        a gap record              +   skips a record id
 *   S        a sync mark               _   20 zeros
 *   L        a list of segments        !   damages the previous byte
 *   1 to 9   announces a Raft entry    ?   damages the first byte
 * </pre>
 *
 * <p>The header takes 32 bytes, an announcement 38, and any other record 20. An entry has one
 * record.
 */
final class JournalSketch {
  private JournalSketch() {}

  static String name(long id) {
    return "0".repeat(20 - Long.toString(id).length()) + id + ".wal";
  }

  static Map<String, byte[]> files(String sketch) {
    Map<String, byte[]> files = new TreeMap<>();
    for (String file : sketch.split(" ", -1)) {
      String[] parts = file.split(":", -1);
      switch (parts[0]) {
        case "id" -> files.put(JournalMarker.IDENTITY.file(Long.parseLong(parts[1])), new byte[0]);
        case "reclaimed" ->
            files.put(name(Long.parseLong(parts[1])).replace("wal", "reclaimed"), new byte[0]);
        default -> {
          long id = Long.parseLong(parts[0]);
          files.put(name(id), segment(id, parts[1]));
        }
      }
    }
    return files;
  }

  static byte[] segment(long firstId, String sketch) {
    byte[] bytes = new byte[32 + 38 * sketch.length()];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(0x004C_4157_5049_4C42L).putInt(1).position(32);
    long id = firstId;
    for (int i = 0; i < sketch.length(); i++) {
      switch (sketch.charAt(i)) {
        case 'C' -> out.putInt(8, 2);
        case '+' -> id++;
        case '_' -> out.put(new byte[20]);
        case '!' -> bytes[out.position() - 1]++;
        case '?' -> bytes[0]++;
        default -> putRecord(out, id++, sketch.charAt(i));
      }
    }
    if (sketch.contains("C")) {
      var crc = new CRC32();
      crc.update(out.putInt(28, out.position()).slice(16, 16));
      out.putInt(12, (int) crc.getValue());
    }
    return Arrays.copyOf(bytes, out.position());
  }

  private static void putRecord(ByteBuffer out, long id, char kind) {
    int start = out.position();
    out.putLong(id).putLong(0);
    if (Character.isDigit(kind)) {
      out.putShort((short) 29).putLong(1).putLong(Character.digit(kind, 10)).putInt(1);
    } else {
      out.putShort(Map.of('S', 13, 'G', 14, 'L', 24).getOrDefault(kind, 1).shortValue())
          .putChar(kind);
    }
    int length = out.position() - start - 16;
    var crc = new CRC32();
    crc.update(out.putInt(start + 8, length).slice(start, 12));
    crc.update(out.slice(start + 16, length));
    out.putInt(start + 12, (int) crc.getValue());
  }
}
