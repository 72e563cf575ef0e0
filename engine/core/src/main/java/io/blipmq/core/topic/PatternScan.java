package io.blipmq.core.topic;

import io.blipmq.api.TopicName;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Finds the topic names that a pattern matches in a sorted map. Used by one thread at a time.
 *
 * <p>The names below one level are adjacent, so a name that does not match shows how far the scan
 * can skip. The cost grows with the matches and with the distinct values under each {@code +}, but
 * not with the names that a fixed level excludes.
 */
public final class PatternScan<V> extends Spliterators.AbstractSpliterator<Map.Entry<String, V>> {
  /** A seek costs several steps, so short runs of other names are read through. */
  private static final int STEPS_BEFORE_SEEK = 8;

  /** Appended to a name, it gives the first string after all names below that name. */
  private static final char AFTER_SEPARATOR = '/' + 1;

  private final Function<String, Iterator<Map.Entry<String, V>>> names;
  private final String pattern;

  /** The text that every match starts with. */
  private final String prefix;

  private Iterator<Map.Entry<String, V>> rest;

  private PatternScan(
      Function<String, Iterator<Map.Entry<String, V>>> names, String pattern, String after) {
    super(Long.MAX_VALUE, ORDERED | NONNULL);
    this.names = names;
    this.pattern = pattern;
    int plus = pattern.indexOf('+');
    // "a/b/#" also matches "a/b".
    prefix = pattern.substring(0, plus >= 0 ? plus : Math.max(0, pattern.length() - "/#".length()));
    rest = names.apply(after.compareTo(prefix) < 0 ? prefix : after + '\0');
  }

  /**
   * Returns the entries that a valid name or pattern matches, lazily and ordered by name.
   *
   * @param after only later names are returned; empty for all
   */
  public static <V> Stream<Map.Entry<String, V>> matching(
      NavigableMap<String, V> names, String pattern, String after) {
    if (TopicName.isPattern(pattern)) {
      return scan(from -> names.tailMap(from, true).entrySet().iterator(), pattern, after);
    }
    V value = pattern.compareTo(after) > 0 ? names.get(pattern) : null;
    return value == null ? Stream.empty() : Stream.of(Map.entry(pattern, value));
  }

  /** Like {@link #matching}, for a pattern and a function that gives the entries from a name on. */
  public static <V> Stream<Map.Entry<String, V>> scan(
      Function<String, Iterator<Map.Entry<String, V>>> names, String pattern, String after) {
    return StreamSupport.stream(new PatternScan<>(names, pattern, after), false);
  }

  @Override
  public boolean tryAdvance(Consumer<? super Map.Entry<String, V>> action) {
    for (int steps = 1; rest.hasNext(); steps++) {
      Map.Entry<String, V> entry = rest.next();
      String name = entry.getKey();
      if (TopicName.matches(pattern, name)) {
        action.accept(entry);
        return true;
      }
      if (!name.startsWith(prefix)) {
        rest = Collections.emptyIterator();
      } else if (steps % STEPS_BEFORE_SEEK == 0) {
        skipFrom(name);
      }
    }
    return false;
  }

  /** Skips the names that fail to match at the same level as this one. */
  private void skipFrom(String name) {
    int start = 0;
    for (String level : pattern.split("/", -1)) {
      if (level.equals("#") || start > name.length()) {
        return;
      }
      int separator = name.indexOf('/', start);
      int end = separator < 0 ? name.length() : separator;
      if (!level.equals("+") && !level.equals(name.substring(start, end))) {
        String wanted = name.substring(0, start) + level;
        if (name.compareTo(wanted + '/') < 0) {
          seek(name.compareTo(wanted) < 0 ? wanted : wanted + '/');
          return;
        }
        break;
      }
      start = end + 1;
    }
    if (start == 0) {
      rest = Collections.emptyIterator();
    } else if (start <= name.length()) {
      seek(name.substring(0, start - 1) + AFTER_SEPARATOR);
    }
  }

  private void seek(String from) {
    rest = names.apply(from);
  }
}
