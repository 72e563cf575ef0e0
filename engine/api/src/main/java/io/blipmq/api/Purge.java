package io.blipmq.api;

import io.blipmq.api.internal.Plural;
import java.util.List;

/** What a {@linkplain Admin#purge(String, List) purge} has deleted, or would delete. Immutable. */
public final class Purge {
  private final long messages;
  private final long bytes;
  private final List<Long> upTo;
  private final long delayed;

  private Purge(long messages, long bytes, List<Long> upTo, long delayed) {
    this.delayed = delayed;
    this.messages = messages;
    this.bytes = bytes;
    this.upTo = List.copyOf(upTo);
  }

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static Purge of(long messages, long bytes, List<Long> upTo) {
    return new Purge(messages, bytes, upTo, 0);
  }

  /** Returns a copy with another number of delayed messages. Intended for implementations. */
  public Purge withDelayed(long count) {
    return new Purge(messages, bytes, upTo, count);
  }

  /** Returns the number of the topic's delayed messages, which a purge does not delete. */
  public long delayed() {
    return delayed;
  }

  /** Returns the number of messages. */
  public long messages() {
    return messages;
  }

  /**
   * Returns the size of the messages in memory, estimated for those that are only in the journal.
   */
  public long bytes() {
    return bytes;
  }

  /** Returns the first offset that is kept in each partition. */
  public List<Long> upTo() {
    return upTo;
  }

  @Override
  public String toString() {
    return Plural.plain(messages, "message")
        + ", "
        + Plural.plain(bytes, "byte")
        + ", up to "
        + upTo;
  }
}
