package io.blipmq.api;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.OptionalLong;

/**
 * The correlation data of a job with a deduplication id. Stateless.
 *
 * <p>The token must differ between two jobs that use one deduplication id, or they would share a
 * result. But its hash is part of the job's id, which clients and brokers compute themselves, and
 * which must lead from a duplicate to its original. So each token is unique, and ends with filler
 * that gives it the hash which the deduplication id demands. The hash consists of CRCs, so the
 * filler is the solution of a linear system.
 *
 * <pre>
 *   "blip" | Base64 of an i64 creation time and 7 random bytes | 20 characters of filler
 * </pre>
 */
final class DatedToken {
  private static final String MARK = "blip";
  private static final int DATA_BYTES = 15;
  private static final int FILLER_START = 24;
  private static final String FILLER = "H".repeat(20);
  private static final int LENGTH = FILLER_START + FILLER.length();

  /** Flipping any of these bits of an H gives another letter. */
  private static final int[] FREE_BITS = {1, 2, 4, 32};

  /** For each bit of the hash, a change of the filler that flips this bit and no lower one. */
  private static final Change[] BASIS = basis();

  private DatedToken() {}

  /** Bits to flip in the filler, and the bits that this flips in the hash. */
  private static final class Change {
    final char[] filler = new char[FILLER.length()];
    long hash;

    /** Adds changes of the basis until the hash is 0, or the basis lacks its lowest bit. */
    void reduce(Change[] basis) {
      while (hash != 0 && basis[Long.numberOfTrailingZeros(hash)] != null) {
        Change other = basis[Long.numberOfTrailingZeros(hash)];
        hash ^= other.hash;
        for (int i = 0; i < filler.length; i++) {
          filler[i] ^= other.filler[i];
        }
      }
    }

    String applied() {
      char[] text = FILLER.toCharArray();
      for (int i = 0; i < text.length; i++) {
        text[i] ^= filler[i];
      }
      return new String(text);
    }
  }

  private static Change[] basis() {
    Change[] basis = new Change[Long.SIZE];
    for (int i = 0; i < FILLER.length(); i++) {
      for (int bit : FREE_BITS) {
        Change change = new Change();
        change.filler[i] = (char) bit;
        change.hash = JobId.hash(FILLER) ^ JobId.hash(change.applied());
        change.reduce(basis);
        if (change.hash != 0) {
          basis[Long.numberOfTrailingZeros(change.hash)] = change;
        }
      }
    }
    return basis;
  }

  /** Returns a token with the given hash. */
  static String of(long hash, long createdMillis, long random) {
    ByteBuffer data =
        ByteBuffer.allocate(DATA_BYTES)
            .putLong(DATA_BYTES - Long.BYTES, random)
            .putLong(0, createdMillis);
    String start = MARK + Base64.getEncoder().encodeToString(data.array());
    Change change = new Change();
    change.hash = hash ^ JobId.hash(start + FILLER);
    change.reduce(BASIS);
    return start + change.applied();
  }

  /** Returns the creation time in a token; empty for any other text. */
  static OptionalLong createdMillis(String text) {
    if (text.length() != LENGTH || !text.startsWith(MARK)) {
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(
          ByteBuffer.wrap(Base64.getDecoder().decode(text.substring(MARK.length()))).getLong());
    } catch (IllegalArgumentException notBase64) {
      return OptionalLong.empty();
    }
  }
}
