package io.blipmq.api;

import java.util.List;

/**
 * A page of a topic's messages: see {@link Admin#browse}. Immutable.
 *
 * <p>A page ends at about 1 MiB, or after the broker has searched 10,000 messages, so it may be
 * short or empty in the middle of a topic. The end is reached when {@link #after} (or {@link
 * #before}, backwards) no longer changes.
 */
public final class MessagePage {
  private final List<Entry> messages;
  private final List<Long> before;
  private final List<Long> after;
  private final long searched;

  private MessagePage(List<Entry> messages, List<Long> before, List<Long> after, long searched) {
    this.messages = List.copyOf(messages);
    this.before = List.copyOf(before);
    this.after = List.copyOf(after);
    this.searched = searched;
  }

  /** Creates one; for implementations of {@link Admin}. */
  public static MessagePage of(
      List<Entry> messages, List<Long> before, List<Long> after, long searched) {
    return new MessagePage(messages, before, after, searched);
  }

  /** Returns the messages, the oldest first. */
  public List<Entry> messages() {
    return messages;
  }

  /** Returns the offsets for {@link BrowseOptions#before(List)} that lead to the previous page. */
  public List<Long> before() {
    return before;
  }

  /** Returns the offsets for {@link BrowseOptions#after(List)} that lead to the next page. */
  public List<Long> after() {
    return after;
  }

  /** Returns how many messages the broker examined. */
  public long searched() {
    return searched;
  }

  @Override
  public String toString() {
    return messages.size() + " messages from " + before + " to " + after;
  }

  /** A message and its place in the topic. Immutable. */
  public static final class Entry {
    private final int partition;
    private final long offset;
    private final Message message;

    private Entry(int partition, long offset, Message message) {
      this.partition = partition;
      this.offset = offset;
      this.message = message;
    }

    /** Creates one; for implementations of {@link Admin}. */
    public static Entry of(int partition, long offset, Message message) {
      return new Entry(partition, offset, message);
    }

    /** Returns its partition. */
    public int partition() {
      return partition;
    }

    /** Returns its offset in the partition. */
    public long offset() {
      return offset;
    }

    /** Returns the message. */
    public Message message() {
      return message;
    }

    @Override
    public String toString() {
      return partition + ":" + offset;
    }
  }
}
