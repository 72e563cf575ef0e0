package io.blipmq.api;

/**
 * Message rates, averaged over the last five to ten seconds. A broker with many thousands of topics
 * samples them in turn, so its period is longer.
 *
 * @param publishedPerSecond messages accepted per second
 * @param deliveredPerSecond deliveries to consumers per second, including redeliveries
 */
public record Rates(double publishedPerSecond, double deliveredPerSecond) {
  /** An instance with both rates at zero. */
  public static final Rates NONE = new Rates(0, 0);
}
