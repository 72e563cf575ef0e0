package io.blipmq.api;

import io.blipmq.api.internal.IdMarks;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The id of a published message. It holds what is needed to find the message, so the broker keeps
 * no index of ids. Applications treat ids as text, and do not need this class. Immutable.
 *
 * <pre>
 *   0-17-TIME               partition 0, offset 17
 *   0-17-TIME-FINGERPRINT   the same, with a kept result or a generated deduplication id
 *   d-TIME-FINGERPRINT      a delayed message or a duplicate, which is confirmed without an offset
 *   0-17 or 0:17            a position as a person types it
 * </pre>
 *
 * <p>The creation time and the fingerprint are in base 36. The time tells the message from a later
 * one with the same offset, in a topic that was deleted and created again.
 */
public final class JobId {
  /** The header in which a resent job and its dead letters keep the job's first id. */
  public static final String HEADER = "blip-job-id";

  /** The header whose random value gives equal delayed jobs different ids. */
  public static final String NONCE = "blip-job-nonce";

  /** Only the broker can set this header, which marks a resent job. */
  private static final String RESENT = "blip-only-for";

  private static final String DEAD_LETTER = "blip-dead-topic";
  private static final int RADIX = 36;
  private static final Pattern FORM =
      Pattern.compile(
          "(?:([0-9]{1,9})[-:]([0-9]{1,18})|d(?=-.*-))(?:-([0-9a-z]{1,13})(?:-([0-9a-z]{1,13}))?)?");

  private final int partition;
  private final long offset;
  private final long createdMillis;
  private final long fingerprint;

  private JobId(int partition, long offset, long createdMillis, long fingerprint) {
    this.partition = partition;
    this.offset = offset;
    this.createdMillis = createdMillis;
    this.fingerprint = fingerprint;
  }

  /** Returns the id of a message that was confirmed or delivered with this position. */
  public static JobId of(Message message, int partition, long offset) {
    Headers headers = message.headers();
    String first = headers.getOrNull(HEADER);
    if (first != null
        && headers.getOrNull(RESENT) != null
        && headers.getOrNull(DEAD_LETTER) == null) {
      JobId id = parseOrNull(first);
      if (id != null) {
        return id;
      }
    }
    if (offset == Confirmation.UNKNOWN_OFFSET || message.isDelayed()) {
      return new JobId(
          0, Confirmation.UNKNOWN_OFFSET, message.createdMillis(), fingerprint(message));
    }
    // The priorities of a queue are topics, whose jobs can have the same offset and time.
    String dedupId = headers.get(Message.DEDUP_ID).orElse("");
    boolean generated =
        dedupId.startsWith(Message.GENERATED_ID_PREFIX) && !IdMarks.hasFiller(dedupId);
    long fingerprint = generated || KeptResults.isWanted(message) ? fingerprint(message) : 0;
    return new JobId(partition, offset, message.createdMillis(), fingerprint);
  }

  /** Parses an id; throws {@link BlipException.InvalidRequest} if it has no known form. */
  public static JobId parse(String text) {
    JobId id = parseOrNull(text);
    if (id == null) {
      throw new BlipException.InvalidRequest(
          "\"%.64s\" is not a message id; use the id that the publish returned, or PARTITION:OFFSET"
              .formatted(text));
    }
    return id;
  }

  private static @Nullable JobId parseOrNull(String text) {
    Matcher parts = FORM.matcher(text.strip());
    try {
      if (parts.matches()) {
        boolean positioned = parts.group(1) != null;
        return new JobId(
            positioned ? Integer.parseInt(parts.group(1)) : 0,
            positioned ? Long.parseLong(parts.group(2)) : Confirmation.UNKNOWN_OFFSET,
            parts.group(3) == null ? 0 : Long.parseUnsignedLong(parts.group(3), RADIX),
            parts.group(4) == null ? 0 : Long.parseUnsignedLong(parts.group(4), RADIX));
      }
    } catch (NumberFormatException e) {
      // A number is too large, so no publish has returned this id.
    }
    return null;
  }

  /** Returns a hash that a message shares with its duplicates, its resent copies and its result. */
  public static long fingerprint(Message message) {
    if (KeptResults.isWanted(message)) {
      return KeptResults.fingerprint(message);
    }
    String dedupId = message.headers().get(Message.DEDUP_ID).orElse("");
    String nonce = message.headers().get(NONCE).orElse("");
    return dedupId.isEmpty()
        ? hash(nonce + message.key().orElse(""), message.buffer())
        : hash(IdMarks.withoutFiller(dedupId));
  }

  /**
   * Returns the fingerprint of a duplicate that differs from this message in whether it keeps its
   * result; 0 if there is none.
   */
  public static long alias(Message message) {
    String dedupId = message.headers().get(Message.DEDUP_ID).orElse("");
    if (dedupId.isEmpty() || dedupId.startsWith(Message.GENERATED_ID_PREFIX)) {
      return 0;
    }
    return hash(KeptResults.isWanted(message) ? dedupId : KeptResults.sharedToken(dedupId));
  }

  /** Removes the id of a job whose headers were passed on, and adds a nonce if the id needs one. */
  static Message renewed(Message message) {
    Headers headers = message.headers();
    String dedupId = headers.get(Message.DEDUP_ID).orElse("");
    boolean hasNonce = headers.getOrNull(NONCE) != null;
    boolean needsNonce = dedupId.isEmpty() && message.isDelayed() && !KeptResults.isWanted(message);
    if (!hasNonce && !needsNonce && headers.getOrNull(HEADER) == null) {
      return message;
    }
    headers = headers.without(NONCE).without(HEADER);
    if (needsNonce && headers.size() < Headers.MAX_COUNT) {
      long nonce = UUID.randomUUID().getLeastSignificantBits();
      headers = headers.with(NONCE, digits(nonce));
    }
    return message.toBuilder().headers(headers).build();
  }

  static long hash(String text) {
    return hash(text, ByteBuffer.allocate(0));
  }

  /** Joins two checksums with different polynomials, which processors compute quickly. */
  private static long hash(String text, ByteBuffer bytes) {
    byte[] first = (text + '\n').getBytes(StandardCharsets.UTF_8);
    CRC32 high = new CRC32();
    CRC32C low = new CRC32C();
    high.update(first);
    high.update(bytes.duplicate());
    low.update(first);
    low.update(bytes.duplicate());
    return high.getValue() << Integer.SIZE | low.getValue();
  }

  /** Returns the partition, if the id has a position. */
  public int partition() {
    return partition;
  }

  /** Returns the offset, or {@link Confirmation#UNKNOWN_OFFSET} if the id has no position. */
  public long offset() {
    return offset;
  }

  /** Returns the message's creation time, or 0 if the id has none. */
  public long createdMillis() {
    return createdMillis;
  }

  /** Returns the message's fingerprint, or 0 if the id has none. */
  public long fingerprint() {
    return fingerprint;
  }

  /** Returns whether the id names a partition and an offset. */
  public boolean hasPosition() {
    return offset != Confirmation.UNKNOWN_OFFSET;
  }

  /** Returns the id as users see it. */
  public String text() {
    String text = (hasPosition() ? partition + "-" + offset : "d") + "-" + digits(createdMillis);
    return hasPosition() && fingerprint == 0 ? text : text + "-" + digits(fingerprint);
  }

  /** Like {@link Long#toUnsignedString(long, int)}, which is slow if the highest bit is set. */
  private static String digits(long number) {
    return number >= 0
        ? Long.toString(number, RADIX)
        : Long.toString(Long.divideUnsigned(number, RADIX), RADIX)
            + Character.forDigit((int) Long.remainderUnsigned(number, RADIX), RADIX);
  }
}
