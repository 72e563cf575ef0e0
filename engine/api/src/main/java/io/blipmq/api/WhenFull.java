package io.blipmq.api;

/**
 * Determines what happens when a topic reaches the message or byte limit of its {@link Retention}.
 *
 * <p>With {@link #BLOCK} and {@link #FAIL}, unread messages are never evicted to make space. A
 * message counts towards the limit until every subscription of the topic has read it. If there are
 * no subscriptions, it counts until a future one reads it.
 */
public enum WhenFull {
  /** The oldest messages are evicted, whether or not they have been read. */
  EVICT_OLDEST,
  /** Publishers wait for space until their deadline. */
  BLOCK,
  /** Publishers get {@link BlipException.QueueFull} immediately. */
  FAIL;

  /** Returns the name used on the command line, such as {@code evict_oldest}. */
  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
