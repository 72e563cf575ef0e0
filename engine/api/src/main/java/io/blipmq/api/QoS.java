package io.blipmq.api;

/** The quality of service of a message or subscription. */
public enum QoS {
  /**
   * QoS 0. The message is kept only in memory, and consumers do not settle it. Its publisher never
   * waits for the disk.
   */
  AT_MOST_ONCE(0),
  /**
   * QoS 1. If the broker has a journal, the message is written to it before it is confirmed or
   * delivered.
   */
  AT_LEAST_ONCE(1);

  private final int level;

  QoS(int level) {
    this.level = level;
  }

  /** Returns the numeric level, 0 or 1. */
  public int level() {
    return level;
  }

  /**
   * Returns the QoS with the given level.
   *
   * @throws BlipException.InvalidRequest if the level is neither 0 nor 1
   */
  public static QoS of(int level) {
    return switch (level) {
      case 0 -> AT_MOST_ONCE;
      case 1 -> AT_LEAST_ONCE;
      default -> throw new BlipException.InvalidRequest("QoS is " + level + "; use 0 or 1");
    };
  }

  /**
   * Returns the lower of this QoS and another. A message is delivered at the lower of its own QoS
   * and that of the subscription.
   */
  public QoS min(QoS other) {
    return level <= other.level ? this : other;
  }
}
