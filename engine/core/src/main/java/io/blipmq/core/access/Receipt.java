package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.core.lease.LeaseClaim;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names one delivery, for a client that settles it in a later request. As text it is {@code
 * signature-number-offset}, which is the form that every release has had. The number packs these
 * fields, from the most significant:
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
  private static final Pattern FORM = Pattern.compile("([0-9a-f]{16})-([0-9]{1,48})-([0-9]{1,18})");

  /**
   * Parses a receipt. Also accepts a receipt from an older release, which has no valid signature.
   *
   * @throws BlipException.InvalidRequest if the text is not a receipt
   */
  public static Receipt parse(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw new BlipException.InvalidRequest(
          "\"%.100s\" is not a receipt; send the receipts that came with the messages"
              .formatted(text));
    }
    BigInteger number = new BigInteger(matcher.group(2));
    return new Receipt(
        HexFormat.fromHexDigitsToLong(matcher.group(1)),
        number.shiftRight(128).intValue(),
        number.shiftRight(96).intValue(),
        number.shiftRight(80).shortValue(),
        number.shiftRight(64).shortValue(),
        number.longValue(),
        Long.parseLong(matcher.group(3)));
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
    BigInteger number = new BigInteger(1, signedBytes(), 0, NUMBER_BYTES);
    return HexFormat.of().toHexDigits(signature) + "-" + number + "-" + offset;
  }
}
