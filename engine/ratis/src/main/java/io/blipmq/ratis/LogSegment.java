package io.blipmq.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A file of Ratis' log: log_START-END, or log_inprogress_START.
 *
 * @param start the index of its first entry
 * @param end the index of its last entry; empty while it is being written
 */
record LogSegment(Path file, long start, OptionalLong end, long bytes) {
  private static final Pattern NAME = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-(\\d+))?");

  /** Limits the entries that are kept, because Ratis indexes every entry on the heap. */
  private static final long MAX_ENTRIES = 200_000;

  /**
   * Returns the last index to purge so that the newest segments keep about {@code bytes} bytes, or
   * fewer if they have too many entries.
   */
  static long before(Path folder, long bytes) throws IOException {
    List<LogSegment> segments = newestFirst(folder);
    long missing = bytes;
    long index = Long.MAX_VALUE;
    for (LogSegment segment : segments) {
      if (missing <= 0 || segments.getFirst().start - segment.start > MAX_ENTRIES) {
        break;
      }
      missing -= segment.bytes;
      index = segment.start - 1;
    }
    return index;
  }

  static List<LogSegment> newestFirst(Path folder) throws IOException {
    List<LogSegment> segments = new ArrayList<>();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          OptionalLong end = Stream.ofNullable(name.group(2)).mapToLong(Long::parseLong).findAny();
          segments.add(new LogSegment(file, Long.parseLong(name.group(1)), end, Files.size(file)));
        }
      }
    }
    segments.sort(Comparator.comparingLong(LogSegment::start).reversed());
    return segments;
  }
}
