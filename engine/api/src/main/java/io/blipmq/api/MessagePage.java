package io.blipmq.api;

import io.blipmq.api.internal.Plural;
import java.util.List;
import java.util.Optional;

/**
 * A page of a topic's messages, as returned by {@link Admin#browse}. Immutable.
 *
 * <p>A page ends at about 1 MiB, or after the broker has searched 10,000 messages, so it may be
 * short or even empty in the middle of a topic. You have reached the end when {@link #after} (or
 * {@link #before}, if you are reading backwards) no longer changes.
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

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static MessagePage of(
      List<Entry> messages, List<Long> before, List<Long> after, long searched) {
    return new MessagePage(messages, before, after, searched);
  }

  /** Returns the messages, oldest first. */
  public List<Entry> messages() {
    return messages;
  }

  /** Returns the offsets to pass to {@link BrowseOptions#before(List)} for the previous page. */
  public List<Long> before() {
    return before;
  }

  /** Returns the offsets to pass to {@link BrowseOptions#after(List)} for the next page. */
  public List<Long> after() {
    return after;
  }

  /** Returns how many messages the broker examined. */
  public long searched() {
    return searched;
  }

  @Override
  public String toString() {
    return Plural.plain(messages.size(), "message") + " from " + before + " to " + after;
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

    /** Creates an instance. Intended for implementations of {@link Admin}. */
    public static Entry of(int partition, long offset, Message message) {
      return new Entry(partition, offset, message);
    }

    /**
     * Returns the name to which the message was published, if a pattern topic stores it. Any other
     * message has the name of the topic that was browsed.
     */
    public Optional<String> name() {
      return Optional.ofNullable(message.nameOrNull());
    }

    /** Returns the partition of the message. */
    public int partition() {
      return partition;
    }

    /** Returns the offset of the message in its partition. */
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
