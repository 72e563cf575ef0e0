package io.blipmq.core.topic;

import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.IdMarks;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message's deduplication id within its topic: the first 128 bits of the SHA-256 of the topic's
 * serial, the message's name in a pattern topic, and the header's value. Checkpoints hold it, so it
 * is part of the journal's format.
 *
 * @param generated whether a package has marked it as its own, with the prefix reserved for that
 */
record DedupId(long high, long low, boolean generated) implements Comparable<DedupId> {
  /** Whether any of the messages has a deduplication id. */
  static boolean isInAny(List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      if (text(messages.get(i)) != null) {
        return true;
      }
    }
    return false;
  }

  /** Whether a message has an id that names its job, unlike one generated for a single publish. */
  static boolean isChosenIn(Message message) {
    return text(message) != null && JobId.alias(message) != 0;
  }

  /** The ids of those messages that have one. */
  static List<DedupId> of(long topic, List<Message> messages) {
    List<DedupId> ids = new ArrayList<>();
    for (Message message : messages) {
      String text = text(message);
      if (text != null) {
        String name = message.nameOrNull();
        ids.add(
            hash(
                topic + (name == null ? ":" : "/" + name + "\0") + IdMarks.withoutFiller(text),
                !isChosenIn(message)));
      }
    }
    return ids;
  }

  private static @Nullable String text(Message message) {
    String text = message.headers().getOrNull(Message.DEDUP_ID);
    return text == null || text.isEmpty() || message.qos() == QoS.AT_MOST_ONCE ? null : text;
  }

  private static DedupId hash(String text, boolean generated) {
    try {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      ByteBuffer hash = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(bytes));
      return new DedupId(hash.getLong(), hash.getLong(), generated);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  @Override
  public int compareTo(DedupId other) {
    return high == other.high ? Long.compare(low, other.low) : Long.compare(high, other.high);
  }
}
