package io.blipmq.api.internal;

import java.util.List;
import java.util.Map;

/**
 * Implemented by a broker's administration, so that a bridge can copy retained messages.
 * Thread-safe.
 *
 * @param <M> the API's message, which this package must not import
 */
public interface RetainedSource<M> {
  /**
   * Returns a page of the retained messages that match a pattern, ordered by topic. Only an empty
   * page marks the end. Requires permission to subscribe to the pattern.
   *
   * @param after the last topic of the previous page; empty for the first page
   */
  List<Map.Entry<String, M>> retained(String pattern, String after, int max);

  /**
   * Like {@link #retained}, for a reader that consumes a group of the pattern afterwards. A topic
   * has an empty message in place of its value if the group's backlog holds a retained message of
   * that topic.
   */
  List<Map.Entry<String, M>> retainedBefore(String group, String pattern, String after, int max);
}
