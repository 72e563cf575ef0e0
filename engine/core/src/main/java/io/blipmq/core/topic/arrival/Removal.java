package io.blipmq.core.topic.arrival;

/**
 * The last of some messages that are gone.
 *
 * @param arrival its number; 0 if there was no such message
 * @param moment when they were removed, by {@link ArrivalClock#moment}
 */
public record Removal(long arrival, long offset, long moment) {
  /** Returns the same removal as a later run sees it. */
  public static Removal inEarlierRun(long arrival, long offset) {
    return new Removal(arrival, offset, ArrivalClock.EARLIER_RUN);
  }

  /** Returns whether an earlier run may have removed the message before a replay began. */
  public boolean mayPrecede(ArrivalMark subscriber) {
    return moment == ArrivalClock.EARLIER_RUN && arrival < subscriber.since();
  }

  /** Returns whether a subscriber had yet to finish the message when it was removed. */
  public boolean concerns(ArrivalMark subscriber, ArrivalClock clock) {
    return !subscriber.covers(arrival, offset) && !clock.precedes(moment, subscriber);
  }
}
