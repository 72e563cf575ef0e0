package io.blipmq.cli.host;

import java.io.DataInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TimeZone;

/**
 * The zones of the Java runtime. Once another provider supplies {@code java.time}, only {@link
 * TimeZone} still reads them. Stateless.
 */
final class JavaZones {
  private static final long DAY_SECONDS = 86_400;

  /** The start of the year 2200, after which a zone from {@link #rules} keeps its last offset. */
  private static final long END_SECONDS = 7_258_118_400L;

  private JavaZones() {}

  /** Returns the version of the rules, such as {@code 2026a}, without making Java load them. */
  static String version(Path java) throws IOException {
    try (var in = new DataInputStream(new FileInputStream(java.resolve("lib/tzdb.dat").toFile()))) {
      if (in.readByte() != 1 || !in.readUTF().equals("TZDB") || in.readShort() != 1) {
        throw new IOException("tzdb.dat has an unknown format");
      }
      return in.readUTF();
    }
  }

  static Set<String> names() {
    Set<String> names = new HashSet<>(List.of(TimeZone.getAvailableIDs()));
    names.removeAll(ZoneId.SHORT_IDS.keySet());
    return names;
  }

  /** Returns a zone's offsets since 1970. {@link TimeZone} lists no changes, so this finds them. */
  static ZoneRules rules(String name) {
    TimeZone zone = TimeZone.getTimeZone(name);
    List<ZoneOffsetTransition> changes = new ArrayList<>();
    for (long day = 0; day < END_SECONDS; day += DAY_SECONDS) {
      ZoneOffset before = offset(zone, day);
      ZoneOffset after = offset(zone, day + DAY_SECONDS);
      if (!after.equals(before)) {
        long at = day;
        while (offset(zone, at).equals(before)) {
          at += 60;
        }
        changes.add(
            ZoneOffsetTransition.of(LocalDateTime.ofEpochSecond(at, 0, before), before, after));
      }
    }
    ZoneOffset standard = ZoneOffset.ofTotalSeconds(zone.getRawOffset() / 1_000);
    return ZoneRules.of(standard, offset(zone, 0), List.of(), changes, List.of());
  }

  private static ZoneOffset offset(TimeZone zone, long seconds) {
    return ZoneOffset.ofTotalSeconds(zone.getOffset(seconds * 1_000) / 1_000);
  }
}
