package io.blipmq.gateway.redis.list;

import io.blipmq.api.Message;
import io.blipmq.core.subscription.ConsumerState;
import org.jspecify.annotations.Nullable;

/** A message that has been taken from a list, and is in flight until it is settled. Any thread. */
final class Element {
  /** Where a message is, for its consumer. */
  record Place(int cursor, long offset) {}

  final ListQueue queue;
  final ConsumerState consumer;
  final Place place;
  final Message message;

  /** False for a message at QoS 0, which the engine has forgotten and cannot take back. */
  final boolean inFlight;

  /** The view that shows it. Guarded by the lock of {@link Views}, as are the next two. */
  @Nullable String view;

  long shownNanos;
  boolean revoked;

  Element(ListQueue queue, ConsumerState consumer, Place place, Message message, boolean inFlight) {
    this.queue = queue;
    this.consumer = consumer;
    this.place = place;
    this.message = message;
    this.inFlight = inFlight;
  }

  void acknowledge() {
    queue.forget(this);
    if (inFlight) {
      consumer.accept(place.cursor(), place.offset(), place.offset());
    }
  }

  /** Returns it to its list as a failed attempt. */
  void retry() {
    queue.forget(this);
    consumer.retry(place.cursor(), place.offset(), place.offset(), 0, "moved back to its list");
  }

  /** Returns it to its list, because no client has got it. */
  void giveBack() {
    queue.forget(this);
    consumer.giveBack(place.cursor(), place.offset());
  }
}
