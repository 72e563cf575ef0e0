package io.blipmq.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A consumer's instruction to acknowledge, retry or reject QoS 1 deliveries, or to commit an
 * offset; see {@link Consumer#settle}.
 */
public sealed interface Settlement {
  /** Acknowledges the given deliveries. */
  record Accept(List<Delivery> deliveries) implements Settlement {
    public Accept {
      deliveries = List.copyOf(deliveries);
    }
  }

  /**
   * Acknowledges the given delivery and all earlier ones that this consumer received from the same
   * topic and partition. The other names of a pattern topic are not affected.
   */
  record AcceptThrough(Delivery last) implements Settlement {}

  /**
   * Returns deliveries to the subscription for another attempt.
   *
   * @param delay the time before the next attempt; zero retries immediately, and empty uses the
   *     subscription's backoff
   */
  record Retry(List<Delivery> deliveries, Optional<Duration> delay) implements Settlement {
    public Retry {
      deliveries = List.copyOf(deliveries);
      if (delay.isPresent() && delay.get().isNegative()) {
        throw new BlipException.InvalidRequest("delay is " + delay.get() + "; use zero or more");
      }
    }

    /** Returns a settlement that retries immediately. */
    public static Retry now(List<Delivery> deliveries) {
      return new Retry(deliveries, Optional.of(Duration.ZERO));
    }

    /** Returns a settlement that retries after the given delay. */
    public static Retry after(List<Delivery> deliveries, Duration delay) {
      return new Retry(deliveries, Optional.of(delay));
    }

    /** Returns a settlement that retries after the subscription's backoff. */
    public static Retry withBackoff(List<Delivery> deliveries) {
      return new Retry(deliveries, Optional.empty());
    }
  }

  /**
   * Rejects deliveries without further retries. Depending on the broker's configuration, they
   * become dead letters or are discarded.
   */
  record Reject(List<Delivery> deliveries) implements Settlement {
    public Reject {
      deliveries = List.copyOf(deliveries);
    }
  }

  /**
   * Settles all messages before an offset in one partition; see {@link Consumer#commit(long)}.
   *
   * @param topic the topic that {@linkplain Delivery#storedIn stores} the messages; may be empty
   *     unless the consumer subscribed to a pattern
   * @param partition the partition number, or {@link #ONLY}
   * @param offset the first offset that this commit does not settle
   */
  record Commit(String topic, int partition, long offset) implements Settlement {
    /** Stands for the consumer's only partition. The commit fails if it reads several. */
    public static final int ONLY = -1;

    public Commit {
      if (partition < ONLY || offset < 0) {
        throw new BlipException.InvalidRequest(
            "commit in partition " + partition + " before offset " + offset + "; use 0 or more");
      }
    }
  }
}
