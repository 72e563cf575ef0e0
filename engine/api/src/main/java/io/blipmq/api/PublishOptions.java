package io.blipmq.api;

import java.time.Duration;
import java.util.Optional;

/**
 * Options for publishing through a {@link Topic} handle.
 *
 * @param deadline the total time that a publish may wait for space, the journal and the broker's
 *     response; positive
 * @param durability the minimum durability that a QoS 1 message must reach before it is confirmed;
 *     if empty, the broker's fsync policy decides
 * @param routing how the partition is chosen
 */
public record PublishOptions(Duration deadline, Optional<Durability> durability, Routing routing) {
  public PublishOptions {
    if (deadline.isNegative() || deadline.isZero()) {
      throw new BlipException.InvalidRequest(
          "publish deadline " + Units.text(deadline) + "; use more than zero");
    }
  }

  /**
   * Returns the defaults: a deadline of 30 seconds, the durability of the broker's fsync policy,
   * and routing by key.
   */
  public static PublishOptions defaults() {
    return new PublishOptions(Duration.ofSeconds(30), Optional.empty(), Routing.byKey());
  }

  /** Sets how long a publish may take. Must be positive. */
  public PublishOptions withDeadline(Duration deadline) {
    return new PublishOptions(deadline, durability, routing);
  }

  /** Sets the minimum durability that a QoS 1 message must reach before it is confirmed. */
  public PublishOptions withDurability(Durability durability) {
    return new PublishOptions(deadline, Optional.of(durability), routing);
  }

  /** Sets how the partition of each message is chosen. */
  public PublishOptions withRouting(Routing routing) {
    return new PublishOptions(deadline, durability, routing);
  }
}
