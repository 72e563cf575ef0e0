package io.blipmq.core.port;

import java.util.List;
import java.util.function.Consumer;

/**
 * Tells the log which of its messages the engine still needs. Called by the log's own thread; must
 * not block for long.
 */
public interface LogNeeds {
  /** Keeps everything. */
  LogNeeds EVERYTHING =
      new LogNeeds() {
        @Override
        public Need need(int topic, int partition, long first, long last) {
          return Need.REQUIRED;
        }

        @Override
        public void evict(int topic, int partition, long last) {}

        @Override
        public void pinned(List<Pin> pins) {}

        @Override
        public String heaviest(List<Pin> pins) {
          return "";
        }
      };

  /** Returns the strongest need for a partition's messages in an inclusive range of offsets. */
  Need need(int topic, int partition, long first, long last);

  /**
   * Asks the engine to give up a partition's history up to and including an offset, because space
   * is short. The engine appends a record that says so; once that record is stored, the messages
   * are not needed.
   */
  void evict(int topic, int partition, long last);

  /**
   * Calls the listener, on any thread, once the log has stored every change on which the answers of
   * {@link #need} so far depend; with false if it has not. The default suits answers that follow
   * from stored records alone.
   */
  default void afterStored(Consumer<Boolean> listener) {
    listener.accept(true);
  }

  /** Returns whether another node may take over, and undo the changes that are not stored. */
  default boolean isReplicated() {
    return false;
  }

  /**
   * Reports which segments are required, and for which partitions. Called each time that the log
   * has finished freeing space.
   */
  void pinned(List<Pin> pins);

  /**
   * Names the topic or group that holds most of these segments, for an error message to publishers;
   * empty if there is none.
   */
  String heaviest(List<Pin> pins);

  /** Why messages are kept, from the least to the most important. */
  enum Need {
    /** The messages are not needed. */
    NONE,
    /** The messages are kept for future groups, and have been read at least once. */
    HISTORY,
    /** The messages are kept for future groups, and nobody has read them yet. */
    UNREAD_HISTORY,
    /** A group has not settled them, or a configured retention keeps them. */
    REQUIRED
  }

  /**
   * A segment that must be kept because some of its messages are needed. It holds this partition's
   * messages from {@code firstOffset} to {@code lastOffset}, inclusive.
   *
   * @param segment the segment's first record
   * @param bytes what the segment takes on disk
   * @param topicBytes an estimate of what the topic's required messages take of that
   */
  record Pin(
      long segment,
      int topic,
      int partition,
      long firstOffset,
      long lastOffset,
      long bytes,
      long topicBytes) {
    /** Returns whether it is for delayed messages, whose {@code topicBytes} are counted apart. */
    public boolean isDelayed() {
      return partition == LogRecord.Delay.PARTITION;
    }

    public Pin withTopicBytes(long estimate) {
      return new Pin(segment, topic, partition, firstOffset, lastOffset, bytes, estimate);
    }
  }
}
