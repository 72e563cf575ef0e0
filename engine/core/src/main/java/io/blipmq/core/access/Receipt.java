package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.core.delivery.LeaseClaim;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Names one delivery, for a client that settles it in a later request. As text it is {@code
 * signature-number-offset}. The number packs these fields, from the most significant:
 *
 * <pre>
 *   group (32 bits) │ topic (32) │ partition (16) │ tag (16) │ owner (64)
 * </pre>
 *
 * @param signature proves that the broker has issued it, see {@link Receipts}
 * @param tag tells the delivery from others at its offset, see {@link LeaseClaim}
 * @param owner the request that holds the lease
 */
// style: these are the fields of one receipt string
public record Receipt(
    long signature, int group, int topic, short partition, short tag, long owner, long offset) {
  private static final int NUMBER_BYTES = 20;
  private static final int SIGNATURE_DIGITS = 16;
  private static final int MAX_NUMBER_DIGITS = 48;
  private static final int MAX_OFFSET_DIGITS = 18;

  /** The number is converted nine digits at a time. {@code BigInteger} is several times slower. */
  private static final int STEP_DIGITS = 9;

  private static final int STEP = 1_000_000_000;

  /**
   * Parses a receipt. Also accepts a receipt from an older release, which has no valid signature.
   *
   * @throws BlipException.InvalidRequest if the text is not a receipt
   */
  public static Receipt parse(String text) {
    // A regular expression would take a fifth of the time of an acknowledgement.
    int dash = text.lastIndexOf('-');
    if (text.indexOf('-') != SIGNATURE_DIGITS
        || !hasDigits(text, 0, SIGNATURE_DIGITS, SIGNATURE_DIGITS, 'f')
        || !hasDigits(text, SIGNATURE_DIGITS + 1, dash, MAX_NUMBER_DIGITS, '9')
        || !hasDigits(text, dash + 1, text.length(), MAX_OFFSET_DIGITS, '9')) {
      throw new BlipException.InvalidRequest(
          "\"%.100s\" is not a receipt; send the receipts that came with the messages"
              .formatted(text));
    }
    int[] words = parseNumber(text, SIGNATURE_DIGITS + 1, dash);
    return new Receipt(
        HexFormat.fromHexDigitsToLong(text, 0, SIGNATURE_DIGITS),
        words[0],
        words[1],
        (short) (words[2] >>> Short.SIZE),
        (short) words[2],
        ((long) words[3] << Integer.SIZE) | Integer.toUnsignedLong(words[4]),
        Long.parseLong(text, dash + 1, text.length(), 10));
  }

  /** Converts decimal digits to the number's five words, the most significant first. */
  private static int[] parseNumber(String text, int from, int to) {
    int[] words = new int[NUMBER_BYTES / Integer.BYTES];
    int start = from;
    for (int end = from + 1 + (to - from - 1) % STEP_DIGITS; end <= to; end += STEP_DIGITS) {
      long carry = Integer.parseInt(text, start, end, 10);
      for (int i = words.length - 1; i >= 0; i--) {
        carry += Integer.toUnsignedLong(words[i]) * STEP;
        words[i] = (int) carry;
        carry >>>= Integer.SIZE;
      }
      start = end;
    }
    return words;
  }

  /** Returns the number in decimal digits. */
  private String number() {
    int[] words = {
      group,
      topic,
      (partition << Short.SIZE) | Short.toUnsignedInt(tag),
      (int) (owner >>> Integer.SIZE),
      (int) owner
    };
    char[] digits = new char[Math.ceilDiv(MAX_NUMBER_DIGITS, STEP_DIGITS) * STEP_DIGITS];
    int first = digits.length - 1;
    for (int at = digits.length; at > 0; ) {
      long rest = 0;
      for (int i = 0; i < words.length; i++) {
        rest = (rest << Integer.SIZE) | Integer.toUnsignedLong(words[i]);
        words[i] = (int) (rest / STEP);
        rest %= STEP;
      }
      for (int i = 0; i < STEP_DIGITS; i++, rest /= 10) {
        digits[--at] = (char) ('0' + rest % 10);
        first = rest == 0 ? first : at;
      }
    }
    return new String(digits, first, digits.length - first);
  }

  /** Returns whether a range has from one to {@code max} digits, none above {@code highest}. */
  private static boolean hasDigits(String text, int from, int to, int max, char highest) {
    for (int i = from; i < to; i++) {
      char digit = text.charAt(i);
      if (digit < '0' || digit > highest || (digit > '9' && digit < 'a')) {
        return false;
      }
    }
    return to > from && to - from <= max;
  }

  Receipt withSignature(long signed) {
    return new Receipt(signed, group, topic, partition, tag, owner, offset);
  }

  /** Returns the bytes that the signature covers: those of the number, then the offset. */
  byte[] signedBytes() {
    return ByteBuffer.allocate(NUMBER_BYTES + Long.BYTES)
        .putInt(group)
        .putInt(topic)
        .putShort(partition)
        .putShort(tag)
        .putLong(owner)
        .putLong(offset)
        .array();
  }

  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(signature) + "-" + number() + "-" + offset;
  }
}
