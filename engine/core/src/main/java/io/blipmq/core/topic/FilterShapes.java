package io.blipmq.core.topic;

import io.blipmq.api.TopicName;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the filters that match a topic without trying each of them. Any thread.
 *
 * <p>The shape of a filter is where its wildcards stand: {@code home/+/lamp} and {@code
 * shop/+/till} have the same one. Only one filter of a shape can match a given topic, so the caller
 * looks that filter up in its own map. Thousands of filters usually have a handful of shapes.
 */
public final class FilterShapes {
  /** The shapes of the filters with wildcards. Guarded by this object. */
  private final Map<Shape, Family> families = new HashMap<>(2);

  /** A copy of them, for readers. */
  private volatile Family[] all = {};

  /** The filters of one shape. */
  private static final class Family {
    final Shape shape;
    int count;

    /** The last result. Most topics have the same one, whose hash is then known too. */
    @Nullable String last;

    /** Whether its filters are a fixed text followed by {@code #}. */
    final boolean isPrefix;

    Family(Shape shape) {
      this.shape = shape;
      this.isPrefix = shape.levels > 0 && shape.single.isEmpty();
    }

    private static boolean startsLike(String topic, String filter) {
      return topic.regionMatches(0, filter, 0, filter.length() - 1);
    }

    @Nullable String filter(String topic) {
      String known = last;
      if (known != null
          && (isPrefix ? startsLike(topic, known) : TopicName.matches(known, topic))) {
        return known;
      }
      String filter = shape.filter(topic);
      // A topic that is itself a pattern would give a filter of another shape.
      if (filter != null && !TopicName.isPattern(topic)) {
        last = filter;
      }
      return filter;
    }
  }

  /**
   * The positions of a filter's wildcards.
   *
   * @param levels how many levels it has before a {@code #}
   * @param single the levels that are {@code +}
   * @param rest whether it ends in {@code #}
   */
  private record Shape(int levels, BitSet single, boolean rest) {
    static Shape of(String filter) {
      String[] levels = filter.split("/", -1);
      BitSet single = new BitSet();
      for (int i = 0; i < levels.length; i++) {
        single.set(i, levels[i].equals("+"));
      }
      boolean rest = filter.endsWith("#");
      return new Shape(levels.length - (rest ? 1 : 0), single, rest);
    }

    /** Returns the filter of this shape that matches a topic; null if there is none. */
    @Nullable String filter(String topic) {
      if ((levels == 0 || single.get(0)) && topic.startsWith("$")) {
        return null;
      }
      StringBuilder filter = new StringBuilder(topic.length() + 2);
      int at = 0;
      for (int i = 0; i < levels; i++) {
        if (at > topic.length()) {
          return null;
        }
        int slash = topic.indexOf('/', at);
        int end = slash < 0 ? topic.length() : slash;
        (single.get(i) ? filter.append('+') : filter.append(topic, at, end)).append('/');
        at = end + 1;
      }
      if (rest) {
        return filter.append('#').toString();
      }
      return at > topic.length() ? filter.substring(0, filter.length() - 1) : null;
    }
  }

  /** Counts a filter that the caller has added to its map. */
  public synchronized void add(String filter) {
    if (TopicName.isPattern(filter)
        && families.computeIfAbsent(Shape.of(filter), Family::new).count++ == 0) {
      all = families.values().toArray(Family[]::new);
    }
  }

  /** Stops counting a filter that the caller has removed from its map. */
  public synchronized void remove(String filter) {
    Family family = TopicName.isPattern(filter) ? families.get(Shape.of(filter)) : null;
    if (family != null && --family.count == 0) {
      families.remove(family.shape);
      all = families.values().toArray(Family[]::new);
    }
  }

  /** Returns the value of a filter with wildcards that matches a topic; null if there is none. */
  <V> @Nullable V find(String topic, Map<String, V> byFilter) {
    for (Family family : all) {
      String filter = family.filter(topic);
      V found = filter == null ? null : byFilter.get(filter);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  /** Returns distinct filters that match a topic, including every added filter that matches it. */
  public List<String> candidates(String topic) {
    Family[] known = all;
    if (known.length == 0) {
      return List.of(topic);
    }
    List<String> candidates = new ArrayList<>(known.length + 1);
    candidates.add(topic);
    for (Family family : known) {
      String filter = family.filter(topic);
      if (filter != null) {
        candidates.add(filter);
      }
    }
    return Collections.unmodifiableList(candidates);
  }
}
