package io.blipmq.core.topic;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A run of consecutive small messages with the same QoS and TTL, stored in one array. The garbage
 * collector then copies two objects for the run, instead of two or more for each message.
 * Immutable, and all fields but a cache are final, so a reader that finds it without a lock sees it
 * complete.
 *
 * <pre>
 *   for each message: end of its payload (2 bytes), creation (0 to 8), lag (0 to 8) │ the payloads
 * </pre>
 *
 * <p>The <i>lag</i> is the time from a message's creation to its receipt. Both are stored as the
 * distance from the run's smallest value.
 *
 * <p>A <i>uniform</i> run has one key and one set of headers. In a <i>mixed</i> run, each payload
 * begins with its message's {@link PackedMetadata}, and each entry ends with the memory that the
 * message counts (2 bytes).
 *
 * <p>The payloads may be deflated. Sizes and times never are, so that retention, statistics and
 * seeking inflate nothing. A run is too short to deflate well alone, so neighboring runs share a
 * dictionary: the first payload among them.
 */
final class PackedMessages implements CopiedMessages {
  /** Bounds the payloads of a run, and so the work of reading one message. */
  static final int MAX_RUN_BYTES = 16 << 10;

  /** Fewer bytes of payload are not worth deflating. */
  static final int MIN_DEFLATED_BYTES = 128;

  /** Beside a larger payload, the overhead of a message is not worth a copy. */
  static final int MAX_PAYLOAD_BYTES = 1_024;

  /** Bounds the memory of a message in a mixed run, with its key and headers. */
  private static final int MAX_MIXED_BYTES = 4 << 10;

  /** A uniform run is cheaper to read, but a shorter one is not worth its own objects. */
  private static final int MIN_UNIFORM_MESSAGES = 16;

  private static final int END_BYTES = 2;
  private static final int MEMORY_BYTES = 2;

  // Narrow types, because a broker can have a hundred thousand runs.
  private final short firstSlot;
  private final short count;
  private final byte timeBytes;
  private final byte lagBytes;

  private final long earliestMillis;
  private final long minLagMillis;
  private final byte[] bytes;

  /** Null unless the payloads are deflated. */
  private final byte @Nullable [] dictionary;

  private final @Nullable String key;

  /** Null in a mixed run. */
  private final @Nullable Headers headers;

  private final QoS qos;
  private final long ttlMillis;

  /** What each message of a uniform run counts beside its payload. */
  private final int overheadBytes;

  /** Keeps the inflated payloads until the next collection, for the reader's next message. */
  private volatile @Nullable WeakReference<byte[]> inflated;

  private PackedMessages(@Nullable Object[] slots, int from, int to, boolean mixed) {
    Message first = at(slots, from);
    firstSlot = (short) from;
    count = (short) (to - from);
    dictionary = null;
    key = mixed ? null : first.keyOrNull();
    headers = mixed ? null : first.headers();
    qos = first.qos();
    ttlMillis = first.ttlMillis();
    overheadBytes = first.memoryBytes() - first.size();
    long earliest = Long.MAX_VALUE;
    long latest = 0;
    long minLag = Long.MAX_VALUE;
    long maxLag = Long.MIN_VALUE;
    int maxBytes = 0;
    for (int slot = from; slot < to; slot++) {
      maxBytes += maxBytes(at(slots, slot), mixed);
      earliest = Math.min(earliest, at(slots, slot).createdMillis());
      latest = Math.max(latest, at(slots, slot).createdMillis());
      minLag = Math.min(minLag, lagMillis(at(slots, slot)));
      maxLag = Math.max(maxLag, lagMillis(at(slots, slot)));
    }
    earliestMillis = earliest;
    minLagMillis = minLag;
    lagBytes = (byte) PackedNumbers.width(maxLag - minLag);
    timeBytes = (byte) PackedNumbers.width(latest - earliest);
    int start = entry(count);
    byte[] all = new byte[start + maxBytes];
    ByteBuffer out = ByteBuffer.wrap(all).position(start);
    Message.PayloadReader append = out::put;
    for (int i = 0; i < count; i++) {
      Message message = at(slots, from + i);
      if (mixed) {
        PackedMetadata.write(message, out);
        PackedNumbers.write(all, entry(i + 1) - MEMORY_BYTES, MEMORY_BYTES, message.memoryBytes());
      }
      message.readPayload(append);
      PackedNumbers.write(all, entry(i), END_BYTES, out.position() - start);
      PackedNumbers.write(all, entry(i) + END_BYTES, timeBytes, message.createdMillis() - earliest);
      PackedNumbers.write(all, lagAt(i), lagBytes, lagMillis(message) - minLag);
    }
    bytes = out.hasRemaining() ? Arrays.copyOf(all, out.position()) : all;
  }

  private PackedMessages(PackedMessages plain, byte[] deflated, byte[] dictionary) {
    this.bytes = deflated;
    this.dictionary = dictionary;
    firstSlot = plain.firstSlot;
    count = plain.count;
    timeBytes = plain.timeBytes;
    lagBytes = plain.lagBytes;
    earliestMillis = plain.earliestMillis;
    minLagMillis = plain.minLagMillis;
    key = plain.key;
    headers = plain.headers;
    qos = plain.qos;
    ttlMillis = plain.ttlMillis;
    overheadBytes = plain.overheadBytes;
  }

  static long lagMillis(Message message) {
    return message.receivedMillis() - message.createdMillis();
  }

  private static Message at(@Nullable Object[] slots, int slot) {
    return (Message) Objects.requireNonNull(slots[slot]);
  }

  /**
   * Replaces each run of similar messages in a range of slots. The end is exclusive.
   *
   * @return the bytes of payload in the runs of that range
   */
  static int pack(@Nullable Object[] slots, int from, int to) {
    int packedBytes = 0;
    int start = from;
    while (start < to) {
      if (slots[start] instanceof PackedMessages early) {
        packedBytes += early.start(early.count);
        start = early.endSlot();
        continue;
      }
      int uniformEnd = runEnd(slots, start, to, false);
      int end =
          uniformEnd == to || uniformEnd - start >= MIN_UNIFORM_MESSAGES
              ? uniformEnd
              : Math.max(uniformEnd, runEnd(slots, start, to, true));
      if (end - start > 1) {
        var run = new PackedMessages(slots, start, end, end > uniformEnd);
        Arrays.fill(slots, start, end, run);
        packedBytes += run.start(run.count);
      }
      start = Math.max(end, start + 1);
    }
    return packedBytes;
  }

  /** Returns the end of the longest run of a kind that begins at a slot. */
  private static int runEnd(@Nullable Object[] slots, int from, int to, boolean mixed) {
    int end = from;
    int room = MAX_RUN_BYTES;
    while (end < to
        && slots[end] instanceof Message next
        && continues(at(slots, from), next, mixed)
        && maxBytes(next, mixed) <= room) {
      room -= maxBytes(next, mixed);
      end++;
    }
    return end;
  }

  private static int maxBytes(Message message, boolean mixed) {
    return mixed ? message.memoryBytes() : message.size();
  }

  static boolean isPackable(Message message) {
    return message.size() <= MAX_PAYLOAD_BYTES
        && message.delayMillis() == 0
        && message.visibleMillis() == message.receivedMillis()
        && message.referenceOrNull() == null;
  }

  private static boolean continues(Message first, Message next, boolean mixed) {
    return isPackable(next)
        && first.qos() == next.qos()
        && first.ttlMillis() == next.ttlMillis()
        && (mixed ? next.memoryBytes() <= MAX_MIXED_BYTES : haveEqualMetadata(first, next));
  }

  private static boolean haveEqualMetadata(Message first, Message next) {
    return Objects.equals(first.keyOrNull(), next.keyOrNull())
        && areEqualInOrder(first.headers(), next.headers());
  }

  /** {@link Headers#equals} ignores the order, which subscribers can see. */
  private static boolean areEqualInOrder(Headers one, Headers other) {
    boolean equal = one.size() == other.size();
    for (int i = 0; equal && i < one.size(); i++) {
      equal = one.name(i).equals(other.name(i)) && one.value(i).equals(other.value(i));
    }
    return equal;
  }

  /**
   * Returns an equal run with deflated payloads, or this one if that does not pay. After a run that
   * has stayed plain, the next one is not tried, so random bytes cost about one attempt a chunk.
   *
   * @param previous the run in the slots just before this one, if there is one
   */
  PackedMessages deflate(PayloadDeflater deflater, @Nullable PackedMessages previous) {
    if (!isDeflatable() || (previous != null && previous.isDeflatable())) {
      return this;
    }
    int start = entry(count);
    byte[] shared = previous == null ? null : previous.dictionary;
    if (shared == null) {
      shared = Arrays.copyOfRange(bytes, start, start + start(1));
    }
    byte[] deflated = deflater.deflate(bytes, start, shared);
    return deflated == null ? this : new PackedMessages(this, deflated, shared);
  }

  private boolean isDeflatable() {
    return dictionary == null && start(count) >= MIN_DEFLATED_BYTES;
  }

  /** Returns the slot after the last one of this run. */
  int endSlot() {
    return firstSlot + count;
  }

  /** The copy keeps no other payload alive. */
  @Override
  public Message message(int slot) {
    int index = index(slot);
    byte[] source = dictionary == null ? bytes : inflated(dictionary);
    int first = dictionary == null ? entry(count) : 0;
    int from = first + start(index);
    int to = first + start(index + 1);
    Message.Builder message =
        headers == null
            ? PackedMetadata.read(ByteBuffer.wrap(source, from, to - from))
            : Message.builder(Arrays.copyOfRange(source, from, to)).key(key).headers(headers);
    message.qos(qos).ttlMillis(ttlMillis).createdMillis(createdMillis(slot));
    return message.brokerTimes(receivedMillis(slot), 0).build();
  }

  private byte[] inflated(byte[] shared) {
    WeakReference<byte[]> known = inflated;
    byte[] payloads = known == null ? null : known.get();
    if (payloads == null) {
      payloads = PayloadDeflater.inflate(bytes, entry(count), shared, start(count));
      inflated = new WeakReference<>(payloads);
    }
    return payloads;
  }

  @Override
  public long createdMillis(int slot) {
    return earliestMillis + PackedNumbers.read(bytes, entry(index(slot)) + END_BYTES, timeBytes);
  }

  @Override
  public long receivedMillis(int slot) {
    long lag = minLagMillis + PackedNumbers.read(bytes, lagAt(index(slot)), lagBytes);
    return createdMillis(slot) + lag;
  }

  private int lagAt(int index) {
    return entry(index) + END_BYTES + timeBytes;
  }

  @Override
  public int memoryBytes(int slot) {
    int index = index(slot);
    return headers == null
        ? (int) PackedNumbers.read(bytes, entry(index + 1) - MEMORY_BYTES, MEMORY_BYTES)
        : overheadBytes + start(index + 1) - start(index);
  }

  @Override
  public QoS qos(int slot) {
    return qos;
  }

  private int index(int slot) {
    return Objects.checkIndex(slot - firstSlot, count);
  }

  /** Returns where a message's entry begins; for {@code count}, where the payloads begin. */
  private int entry(int index) {
    return index * (END_BYTES + timeBytes + lagBytes + (headers == null ? MEMORY_BYTES : 0));
  }

  /** Returns where a payload begins among the plain payloads; for {@code count}, their length. */
  private int start(int index) {
    return index == 0 ? 0 : (int) PackedNumbers.read(bytes, entry(index - 1), END_BYTES);
  }
}
