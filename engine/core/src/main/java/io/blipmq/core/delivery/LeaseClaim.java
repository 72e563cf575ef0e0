package io.blipmq.core.delivery;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.Attempts;
import java.util.zip.CRC32C;

/**
 * A client's claim to a lease from before a restart, which the journal may not have recorded.
 * Immutable.
 *
 * <p>The claim repeats the lease's <i>tag</i>: a digest of the message plus the message's {@link
 * Cursor#generation}. The digest differs if a power cut has given the offset to another message.
 * The generation differs once the lease has ended or the group has moved, and the journal stores it
 * before either is confirmed.
 *
 * @param digested false if the tag has the creation time instead of the digest, as in release 1.0.0
 * @param acknowledges whether the client acknowledges the message, which it may also do late
 */
public record LeaseClaim(
    String owner, long offset, short tag, boolean digested, boolean acknowledges) {

  static short tag(Message message, int generation) {
    return (short) (digest(message) + generation);
  }

  /** Receipts outlast an upgrade, so every release must compute the same value. */
  private static int digest(Message message) {
    var payload = new CRC32C();
    payload.update(message.buffer());
    long hash = payload.getValue() + message.key().orElse("").hashCode();
    Headers headers = message.headers();
    for (int i = 0; i < headers.size(); i++) {
      hash = (hash * 31 + headers.name(i).hashCode()) * 31 + headers.value(i).hashCode();
    }
    hash = (hash * 31 + message.delayMillis()) * 31 + message.createdMillis();
    return (int) ((hash * 0x9E37_79B9_7F4A_7C15L) >>> (Long.SIZE - Short.SIZE));
  }

  /** Returns whether the claim is for this message, and still valid. Requires the group's lock. */
  boolean holds(Cursor cursor, Message message) {
    int identity = digested ? digest(message) : (int) message.createdMillis();
    short leasesAgo = (short) (identity + cursor.generation(offset) - tag);
    Attempts row = cursor.storedAttempts(offset);
    return cursor.recovery().predatesStart(offset)
        && (leasesAgo == 0 || (acknowledges && row != null && row.hasExpired(leasesAgo)));
  }
}
