package io.blipmq.core.topic.memory;

/**
 * The fractions of the memory limit. They add up to more than the limit, because most of them are
 * only upper bounds, and all use is charged to the same {@link MemoryBudget}.
 */
public enum Share {
  // ---- levels of use

  /** Above this, memory is short, and begins to give way. */
  SHORT(3, 4),
  /** Above this, caches are emptied, and a topic that cannot give way counts as full. */
  NEARLY_FULL(7, 8),
  /** Memory gives way in steps of this size. */
  RECLAIMED_AT_ONCE(1, 32),
  /** The room that stays for others when one use has filled the memory. */
  RESERVE(1, 64),
  /** By how much state may exceed the limit when messages have filled it. */
  STATE_MARGIN(1, 8),
  /** By how much consumers and their unsettled messages may exceed it. */
  CONSUMER_MARGIN(1, 4),

  // ---- state

  /** Topics, subscriptions, sessions and tables. */
  STATE(1, 2),
  /** The most that retained messages may raise the share of state to. */
  STATE_WITH_RETAINED(7, 8),
  /** With less than this left for state, idle topics are deleted early. */
  STATE_LEFT_WHEN_SHORT(1, 16),
  /** With less than this left for state, deleting idle topics has not kept up. */
  STATE_LEFT_WHEN_SCARCE(3, 64),
  /** The tails make cursors freely while this much is left. */
  STATE_LEFT_WHEN_AMPLE(1, 8),
  /** Further state that is added in order to free state. */
  STATE_OVERDRAFT(1, 16),
  /** The room for subscriptions above recovered state that exceeds its share. */
  ABOVE_RECOVERED_STATE(1, 32),
  /** The room for messages above such state. */
  MESSAGES_ABOVE_RECOVERED_STATE(1, 8),
  /** The state of passive readers that keeps no message out. */
  BORROWED_STATE(1, 16),
  /** With more state than this, slow partitions get smaller chunks. */
  CROWDED_STATE(1, 16),

  // ---- messages

  /** All history, unless it is configured. */
  HISTORY(1, 8),
  /** The history of one topic without a retention; without a journal, also its dead letters. */
  TOPIC_HISTORY(1, 32),
  /** One reader's backlog in one partition. */
  BACKLOG(1, 16),
  /** A backlog of large messages on an embedded bus, before publishers wait. */
  BUS_BACKLOG(1, 4),
  /** The pages that readers hold from the journal. */
  PAGES(1, 8),
  /** The pages that are kept for further readers. */
  SHARED_PAGES(1, 16),
  /** The payloads that a cursor keeps of messages that wait. */
  WAITING_PAYLOADS(1, 32),
  /** Those payloads, while memory is short. */
  WAITING_PAYLOADS_WHEN_SHORT(1, 1_024),
  /** The payloads of delayed messages that are soon due. */
  DELAYED_PAYLOADS(1, 16),
  /** Delayed messages that are due, and that the journal has yet to confirm. */
  RELEASED_PAYLOADS(1, 32),
  /** Fresh results that only memory has. */
  FRESH_RESULTS(1, 16),
  /** Results that wait for a full journal. */
  UNWRITTEN_RESULTS(1, 8),

  // ---- tails

  /** The cursors of all subscribers that are catching up. */
  TAIL_TURNS(1, 16),
  /** The unsettled deliveries that have no cursor. */
  TAIL_WINDOWS(1, 16),
  /** By how much their cursors could make memory short, before they are rationed. */
  TAIL_WINDOW_CURSORS(1, 16),
  /** Cursors are rationed once less than this is left of the consumers' margin. */
  MARGIN_LEFT_FOR_TAILS(1, 8),
  /** The unread light messages of one tail. */
  LIGHT_MESSAGES(1, 64),
  /** The unread light messages of all tails. */
  ALL_LIGHT_MESSAGES(1, 16),

  // ---- notes and indexes

  /** How messages have ended. */
  OUTCOMES(1, 8),
  /** The ids that applications give for deduplication. */
  DEDUPLICATION_IDS(1, 8),
  /** The clients' sequence numbers. */
  PRODUCERS(1, 8),
  /** The removals of retained values that subscribers have yet to get. */
  REMOVALS(1, 32),
  /** The index that finds results and messages. */
  SEARCH_INDEX(1, 8),
  /** Callers that wait for a job. */
  JOB_WAITERS(1, 4),
  /** Redis clients that wait for keys. */
  KEY_WAITERS(1, 4),
  /** The names of the consumers of all Redis streams. */
  STREAM_CONSUMERS(1, 64);

  private final int numerator;
  private final int denominator;

  Share(int numerator, int denominator) {
    this.numerator = numerator;
    this.denominator = denominator;
  }

  /** Returns this share of a limit, in bytes. */
  public long of(long limitBytes) {
    return limitBytes / denominator * numerator;
  }
}
