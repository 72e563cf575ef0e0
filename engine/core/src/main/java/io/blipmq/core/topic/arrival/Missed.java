package io.blipmq.core.topic.arrival;

/** Whether a subscriber has missed messages, in rising order of certainty. */
public enum Missed {
  NONE,
  POSSIBLE,
  CERTAIN;

  /** Returns the more certain of two findings. */
  public Missed or(Missed other) {
    return compareTo(other) >= 0 ? this : other;
  }
}
