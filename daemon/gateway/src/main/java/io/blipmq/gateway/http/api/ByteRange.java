package io.blipmq.gateway.http.api;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of a file that a request asks for [RFC 9110 14.1.2].
 *
 * @param from the first byte
 * @param to the end, exclusive; at most {@code from} if the range lies outside the file
 */
record ByteRange(long from, long to) {
  private static final Pattern ONE = Pattern.compile("bytes=(\\d{0,18})-(\\d{0,18})");

  /**
   * Parses a {@code Range} header. Returns empty, meaning the whole file, if it is absent or
   * invalid.
   */
  static Optional<ByteRange> of(Optional<String> header, long bytes) {
    Matcher range = ONE.matcher(header.orElse(""));
    if (!range.matches()) {
      return Optional.empty();
    }
    String first = range.group(1);
    String last = range.group(2);
    if (first.isEmpty()) {
      return last.isEmpty()
          ? Optional.empty()
          : Optional.of(new ByteRange(Math.max(0, bytes - Long.parseLong(last)), bytes));
    }
    long from = Long.parseLong(first);
    long to = last.isEmpty() ? bytes : Math.min(bytes, Long.parseLong(last) + 1);
    boolean reversed = !last.isEmpty() && Long.parseLong(last) < from;
    return reversed ? Optional.empty() : Optional.of(new ByteRange(from, to));
  }

  boolean isEmpty() {
    return from >= to;
  }
}
