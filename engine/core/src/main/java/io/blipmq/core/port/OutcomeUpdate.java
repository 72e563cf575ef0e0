package io.blipmq.core.port;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.StringJoiner;

/**
 * The outcomes in a {@link LogRecord.Settle}: ranges of offsets, of which a later one replaces an
 * earlier one. A settled offset that no range has named was acknowledged. Immutable.
 *
 * <p>An update turns the outcomes of revision {@link #base}, or a later one, into those of {@link
 * #revision}. So a reader notices when damage has destroyed an update. Base 0 replaces all
 * outcomes.
 */
public final class OutcomeUpdate {
  private static final byte[] EMPTY = {};
  private static final int CODE_BITS = 4;

  private final long base;
  private final long revision;

  /**
   * Two varints for each range: its zigzag distance from the previous end, and its length times 16
   * plus its code.
   */
  private final byte[] ranges;

  /** Receives ranges. The end is exclusive. */
  @FunctionalInterface
  public interface Visitor {
    void range(long from, long to, Outcome outcome);
  }

  private OutcomeUpdate(long base, long revision, byte[] ranges) {
    this.base = base;
    this.revision = revision;
    this.ranges = ranges;
  }

  /** Returns the update that changes nothing in a revision. */
  public static OutcomeUpdate unchanged(long revision) {
    return new OutcomeUpdate(revision, revision, EMPTY);
  }

  public long base() {
    return base;
  }

  public long revision() {
    return revision;
  }

  public void forEach(Visitor visitor) {
    ByteBuffer source = ByteBuffer.wrap(ranges);
    long end = 0;
    while (source.hasRemaining()) {
      long distance = Varints.get(source);
      long from = end + ((distance >>> 1) ^ -(distance & 1));
      long packed = Varints.get(source);
      end = from + (packed >>> CODE_BITS);
      visitor.range(from, end, Outcome.of((int) packed & ((1 << CODE_BITS) - 1)));
    }
  }

  /** Returns the number of bytes that {@link #encode} writes. */
  public int bytes() {
    return Varints.bytes(base)
        + Varints.bytes(revision - base)
        + Varints.bytes(ranges.length)
        + ranges.length;
  }

  public void encode(ByteBuffer target) {
    Varints.put(target, base);
    Varints.put(target, revision - base);
    Varints.put(target, ranges.length);
    target.put(ranges);
  }

  /** Reads an update; throws {@link IllegalArgumentException} for an invalid length or code. */
  public static OutcomeUpdate decode(ByteBuffer source) {
    long base = Varints.get(source);
    long revision = base + Varints.get(source);
    long length = Varints.get(source);
    if (length < 0 || length > source.remaining()) {
      throw new IllegalArgumentException("outcomes of " + length + " bytes exceed their record");
    }
    var update = new OutcomeUpdate(base, revision, new byte[(int) length]);
    source.get(update.ranges);
    update.forEach((from, to, outcome) -> {});
    return update;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof OutcomeUpdate that
        && base == that.base
        && revision == that.revision
        && Arrays.equals(ranges, that.ranges);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(revision) ^ Arrays.hashCode(ranges);
  }

  @Override
  public String toString() {
    var text = new StringJoiner(", ", "revision " + base + " to " + revision + " [", "]");
    forEach((from, to, outcome) -> text.add(from + "-" + (to - 1) + " " + outcome));
    return text.toString();
  }

  /** Collects ranges, and joins adjacent ones. Not thread-safe. */
  public static final class Builder implements Visitor {
    private ByteBuffer encoded = ByteBuffer.wrap(EMPTY);
    private long encodedEnd;
    private long lastFrom;
    private long lastTo;
    private Outcome last = Outcome.ACKNOWLEDGED;

    /** Creates a builder without ranges. */
    public Builder() {}

    @Override
    public void range(long from, long to, Outcome outcome) {
      if (from != lastTo || outcome != last) {
        flush();
        lastFrom = from;
        last = outcome;
      }
      lastTo = to;
    }

    private void flush() {
      if (lastFrom >= lastTo) {
        return;
      }
      if (encoded.remaining() < 2 * Varints.MAX_BYTES) {
        encoded =
            ByteBuffer.allocate(2 * (encoded.capacity() + Varints.MAX_BYTES)).put(encoded.flip());
      }
      long distance = lastFrom - encodedEnd;
      Varints.put(encoded, (distance << 1) ^ (distance >> 63));
      Varints.put(encoded, ((lastTo - lastFrom) << CODE_BITS) | last.code());
      encodedEnd = lastTo;
      lastFrom = lastTo;
    }

    /** Returns the approximate size so far. */
    public int bytes() {
      return encoded.position();
    }

    public OutcomeUpdate build(long base, long revision) {
      flush();
      return new OutcomeUpdate(base, revision, Arrays.copyOf(encoded.array(), encoded.position()));
    }
  }
}
