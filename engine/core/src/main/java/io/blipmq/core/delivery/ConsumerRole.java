package io.blipmq.core.delivery;

import io.blipmq.api.QoS;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The part of a consumer that depends on whom its deliveries belong to: a {@link
 * ConnectedConsumer}, or the named owner of leases. Called under the subscription's lock.
 */
interface ConsumerRole {
  /**
   * Identifies an owner of leases.
   *
   * @param peer the name of its protocol
   */
  record Owner(String peer, String name) {}

  /** Returns the owner of the deliveries; null if they end with a connection. */
  @Nullable Owner owner();

  /** Returns the clients that poll for the consumer. */
  Collection<Poller> pollers();

  /** Returns whether a client would act on a signal. */
  boolean listens(Poller poller);

  /** Returns the ack deadline for a group that has none of its own; zero for the broker's. */
  default Duration defaultDeadline() {
    return Duration.ZERO;
  }

  /** Returns whether the consumer may take a message of this size. */
  default boolean hasCredit(int bytes) {
    return true;
  }

  /** Notes that a message is there for the consumer, whether or not it has credit. */
  default void offered() {}

  /** Notes a delivery at any QoS. */
  default void took(int bytes, QoS qos) {}

  /** Notes that a message is now in flight. */
  void added(UnackedMessage unacked);

  /** Notes that a message is no longer in flight; {@code byItself} if the consumer settled it. */
  void removed(UnackedMessage unacked, boolean byItself);

  /** Notes that the consumer has been detached, and its messages have been returned. */
  void ended();
}
