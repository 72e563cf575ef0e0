package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Routing;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.port.LogRecord;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * Messages to be published as a unit, all with the same QoS; the list is not copied and must not
 * change.
 *
 * @param atLeast the minimum durability of a QoS 1 confirmation
 * @param deadlineNanos how long it may wait for room in its topic; 0 if it may not. Unless it is
 *     {@link #AT_ONCE}, it still waits while the log frees space.
 * @param producer the sender's id; 0 if retries need no deduplication
 * @param sequence the producer's increasing number for this publication
 * @param routing how the partition is chosen
 * @param dedupMillis when the window of its deduplication ids begins; set by the engine, and 0 if
 *     it is not deduplicated
 * @param retains whether its message becomes the retained value, unless it is a duplicate. Only
 *     {@link BrokerTopic#tryPublish} takes several.
 */
public record Publication(
    List<Message> messages,
    Durability atLeast,
    long deadlineNanos,
    long producer,
    long sequence,
    Routing routing,
    long dedupMillis,
    boolean retains) {
  /** How long a publication waits for room unless its publisher says otherwise. */
  public static final long DEADLINE_NANOS = PublishOptions.defaults().deadline().toNanos();

  /** The deadline of a memory-only publication that is answered before the call returns. */
  public static final long AT_ONCE = -1;

  /** The lowest bits of a sequence say which part of a producer's batch it is. */
  static final int PART_BITS = 16;

  /** The part number of a batch that was not split. */
  static final int WHOLE = (1 << PART_BITS) - 1;

  /** A message with this header goes only to the group that the header names. */
  public static final String ONLY_FOR = LogRecord.Publish.ONLY_FOR;

  /** Creates a publication as a publisher sends it, without a deduplication time. */
  public Publication(
      List<Message> messages,
      Durability atLeast,
      long deadlineNanos,
      long producer,
      long sequence,
      Routing routing) {
    this(messages, atLeast, deadlineNanos, producer, sequence, routing, 0, false);
  }

  /** Creates a publication without a producer, routed by key, with the default deadline. */
  public static Publication of(List<Message> messages) {
    return of(messages, DEADLINE_NANOS);
  }

  /** Creates a publication without a producer, routed by key, with the log's usual durability. */
  public static Publication of(List<Message> messages, long deadlineNanos) {
    return new Publication(messages, Durability.MEMORY, deadlineNanos, 0, 0, Routing.byKey());
  }

  /**
   * The message of a schedule. It does not wait for room in its topic, and is synced before anybody
   * sees it, so that a power cut cannot make the schedule publish it again.
   */
  public static Publication scheduled(Message message) {
    return new Publication(
        List.of(unrestricted(message)),
        Durability.SYNCED,
        0,
        0,
        LogRecord.Publish.SCHEDULED,
        Routing.byKey());
  }

  /** Whether a sequence number denotes a whole batch; publishers without batches skip these. */
  public static boolean isWhole(long sequence) {
    return (sequence & WHOLE) == WHOLE;
  }

  /** Returns this publication without {@link #ONLY_FOR}, which only the broker may set. */
  Publication fromPublisher() {
    for (int i = 0; i < messages.size(); i++) {
      if (isRestricted(messages.get(i))) {
        List<Message> open = messages.stream().map(Publication::unrestricted).toList();
        return new Publication(
            open, atLeast, deadlineNanos, producer, sequence, routing, 0, retains);
      }
    }
    return this;
  }

  static boolean isRestricted(Message message) {
    return message.headers().size() > 0 && message.headers().getOrNull(ONLY_FOR) != null;
  }

  boolean asksToRetain() {
    for (int i = 0; i < messages.size(); i++) {
      if (asksToRetain(messages.get(i))) {
        return true;
      }
    }
    return false;
  }

  static boolean asksToRetain(Message message) {
    return message.headers().size() > 0 && message.headers().getOrNull(BrokerTables.RETAIN) != null;
  }

  /**
   * Replaces the header that requests retention with the one that says "was retained", so that a
   * copy of the message is not retained again.
   */
  Publication retained() {
    if (messages.size() > 1) {
      throw new BlipException.InvalidRequest(
          "a batch has a message with "
              + BrokerTables.RETAIN
              + "; publish that message separately");
    }
    Message message = messages.getFirst();
    Message marked =
        message.toBuilder()
            .headers(message.headers().without(BrokerTables.RETAIN))
            .header(BrokerTables.WAS_RETAINED, "1")
            .build();
    return new Publication(
        List.of(marked), atLeast, deadlineNanos, producer, sequence, routing, 0, true);
  }

  /** Sets whether to retain the message, which must already be marked as retained. */
  public Publication withRetains(boolean wanted) {
    return new Publication(
        messages, atLeast, deadlineNanos, producer, sequence, routing, dedupMillis, wanted);
  }

  private static Message unrestricted(Message message) {
    return isRestricted(message)
        ? message.toBuilder().headers(message.headers().without(ONLY_FOR)).build()
        : message;
  }

  /** Returns this publication without the {@link ResultTokens} of other topics' jobs. */
  Publication withoutForeignTokens(String topic, Predicate<String> exists) {
    for (int i = 0; i < messages.size(); i++) {
      if (ResultTokens.isForeign(messages.get(i), topic, exists)) {
        List<Message> safe =
            messages.stream()
                .map(one ->
                    ResultTokens.isForeign(one, topic, exists)
                        ? ResultTokens.withoutToken(one)
                        : one)
                .toList();
        return new Publication(
            safe, atLeast, deadlineNanos, producer, sequence, routing, dedupMillis, retains);
      }
    }
    return this;
  }

  /** Returns this publication with other messages. */
  public Publication withMessages(List<Message> others) {
    return new Publication(
        others, atLeast, deadlineNanos, producer, sequence, routing, dedupMillis, retains);
  }

  /** Applies {@link Message#receivedAt} to each message. Copies the list only if it changes. */
  static List<Message> receivedAt(List<Message> messages, long nowMillis) {
    if (messages.size() == 1) {
      return List.of(messages.getFirst().receivedAt(nowMillis));
    }
    Message[] copy = null;
    Message sent = null;
    Message received = null;
    for (int i = 0; i < messages.size(); i++) {
      if (received == null || messages.get(i) != sent) {
        sent = messages.get(i);
        received = sent.receivedAt(nowMillis);
      }
      if (received != sent) {
        copy = copy == null ? messages.toArray(new Message[messages.size()]) : copy;
        copy[i] = received;
      }
    }
    return copy == null ? messages : Arrays.asList(copy);
  }

  Publication withDedupMillis(long millis) {
    return new Publication(
        messages, atLeast, deadlineNanos, producer, sequence, routing, millis, retains);
  }

  int count() {
    return messages.size();
  }

  long memoryBytes() {
    long bytes = 0;
    for (int i = 0; i < messages.size(); i++) {
      bytes += messages.get(i).memoryBytes();
    }
    return bytes;
  }
}
