package io.blipmq.api;

import java.time.Duration;

/**
 * Determines when the journal syncs its writes to disk to protect them from a power failure. Under
 * every policy, confirmed QoS 1 messages survive a crash of the process.
 */
public sealed interface FsyncPolicy {
  /**
   * Confirms a change only after its sync, which under load waits for up to {@code count} records.
   * Records that nobody awaits, such as a subscriber's plain acknowledgement, are synced within a
   * second.
   */
  record EveryN(int count) implements FsyncPolicy {
    public EveryN {
      if (count < 1) {
        throw new BlipException.InvalidRequest("every_n:" + count + "; use 1 or more");
      }
    }

    @Override
    public String toString() {
      return count == 1 ? "always" : "every_n:" + count;
    }
  }

  /**
   * Syncs at most {@code interval} (1 ms to 1 hour) after a write, and confirms a publish after the
   * write.
   */
  record Interval(Duration interval) implements FsyncPolicy {
    public Interval {
      if (interval.toMillis() < 1 || interval.toMillis() > 3_600_000) {
        throw new BlipException.InvalidRequest(
            "interval_ms:" + interval.toMillis() + "; use 1 to 3600000");
      }
    }

    @Override
    public String toString() {
      return "interval_ms:" + interval.toMillis();
    }
  }

  /** Leaves syncing to the operating system, and confirms a publish after the write. */
  record None() implements FsyncPolicy {
    @Override
    public String toString() {
      return "none";
    }
  }

  /**
   * Parses a policy: {@code always} (equivalent to {@code every_n:1}), {@code every_n:N}, {@code
   * interval_ms:T} or {@code none}.
   *
   * @throws BlipException.InvalidRequest if the text is not a valid policy
   */
  static FsyncPolicy parse(String text) {
    try {
      if (text.equals("always")) {
        return new EveryN(1);
      } else if (text.equals("none")) {
        return new None();
      } else if (text.startsWith("every_n:")) {
        return new EveryN(Integer.parseInt(text.substring("every_n:".length())));
      } else if (text.startsWith("interval_ms:")) {
        return new Interval(
            Duration.ofMillis(Integer.parseInt(text.substring("interval_ms:".length()))));
      }
    } catch (NumberFormatException e) {
      // handled by the error below, which lists the valid forms
    }
    throw new BlipException.InvalidRequest(
        "fsync policy \"" + text + "\"; use always, every_n:N, interval_ms:T or none");
  }
}
