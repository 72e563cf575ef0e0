package io.blipmq.client;

import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.wire.MessageEncoder;
import io.netty.buffer.ByteBuf;

/**
 * The time to live of a request, or of a message that a bridge offers, in a {@link PublishFrame}.
 * The broker counts it from the arrival, so the client takes off the time that the frame has
 * waited. Immutable.
 *
 * @param payloadIndex where the message's payload begins in the frame
 * @param offered whether it is a bridge's message, whose creation time must not change
 */
record RequestLifetime(int payloadIndex, long createdMillis, long ttlMillis, boolean offered) {
  /** A wait of less than this part of the time to live leaves a request unchanged. */
  private static final int PARTS = 10;

  private static final long MAX_IGNORED_MILLIS = 1_000;

  /** Returns whether a message is a request that expires with its timeout, the frame's deadline. */
  static boolean appliesTo(Message message, PublishTerms terms) {
    return message.ttlMillis() > 0
        && Math.abs(message.ttlMillis() - terms.deadlineMillis()) <= 1
        && message.delayMillis() == 0
        && message.headers().getOrNull(Requester.RESPONSE_TOPIC) != null
        && !KeptResults.isWanted(message);
  }

  /** Moves a request's creation time too, so that both still add up to the end of the timeout. */
  void shorten(ByteBuf frame, long waitedMillis) {
    if (waitedMillis
        >= Math.min(ttlMillis / PARTS, offered ? MAX_IGNORED_MILLIS : Long.MAX_VALUE)) {
      long used = Math.min(waitedMillis, ttlMillis - 1);
      MessageEncoder.setLifetime(
          frame, payloadIndex, createdMillis + (offered ? 0 : used), ttlMillis - used);
    }
  }
}
