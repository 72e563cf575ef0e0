package io.blipmq.core.topic.arrival;

/**
 * How far a subscriber has come in the order of the {@link ArrivalClock}.
 *
 * @param arrival it has finished all publications with a lower number
 * @param offset it has finished the messages of publication {@code arrival} before this offset;
 *     {@link Long#MAX_VALUE} for all of them
 * @param since a number drawn when it first subscribed. It has not missed the messages that were
 *     removed before then
 */
public record ArrivalMark(long arrival, long offset, long since) {
  /** Returns whether the subscriber has finished the message with this number and offset. */
  public boolean covers(long number, long at) {
    return number < arrival || (number == arrival && at < offset);
  }
}
