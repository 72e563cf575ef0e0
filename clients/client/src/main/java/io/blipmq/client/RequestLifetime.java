package io.blipmq.client;

import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.wire.MessageEncoder;
import io.netty.buffer.ByteBuf;

/**
 * The time to live of a request in a {@link PublishFrame}. The broker counts it from the request's
 * arrival, so the client takes off the time that the request has waited. Immutable.
 *
 * @param payloadIndex where the request's payload begins in the frame
 */
record RequestLifetime(int payloadIndex, long createdMillis, long ttlMillis) {
  /** A wait of less than this part of the time to live leaves a request unchanged. */
  private static final int PARTS = 10;

  /** Returns whether a message is a request that expires with its timeout, the frame's deadline. */
  static boolean appliesTo(Message message, PublishTerms terms) {
    return message.ttlMillis() > 0
        && Math.abs(message.ttlMillis() - terms.deadlineMillis()) <= 1
        && message.delayMillis() == 0
        && message.headers().getOrNull(Requester.RESPONSE_TOPIC) != null
        && !KeptResults.isWanted(message);
  }

  /** Moves the creation time too, so that the two still add up to the end of the timeout. */
  void shorten(ByteBuf frame, long waitedMillis) {
    if (waitedMillis >= ttlMillis / PARTS) {
      long used = Math.min(waitedMillis, ttlMillis - 1);
      MessageEncoder.setLifetime(frame, payloadIndex, createdMillis + used, ttlMillis - used);
    }
  }
}
