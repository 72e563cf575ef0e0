package io.blipmq.core.keyspace;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.Lease;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A value that has been taken from a list, and is in flight until it is settled. Any thread. */
public final class Element {
  final ListQueue queue;
  final Lease lease;

  /** The view that shows it. Guarded by the lock of {@link Views}, like the next field. */
  @Nullable String view;

  long shownNanos;

  Element(ListQueue queue, Lease lease) {
    this.queue = queue;
    this.lease = lease;
  }

  public Message message() {
    return lease.message();
  }

  /** Returns the message without its sender, and what would delay it or make it a duplicate. */
  Message copy() {
    return Message.builder(message().payload())
        .key(message().keyOrNull())
        .headers(
            message()
                .headers()
                .without(Message.DEDUP_ID)
                .without(Message.DELIVER_AT)
                .without(Message.SENDER))
        .build();
  }

  /** Returns it to its list, because no client has received it. */
  public void giveBack() {
    queue.leases.giveBack(List.of(lease));
  }

  /** Acknowledges neighbors from one list together, because each call costs a journal record. */
  public static void acknowledge(List<Element> elements) {
    List<Lease> run = new ArrayList<>(elements.size());
    for (int i = 0; i < elements.size(); i++) {
      ListQueue queue = elements.get(i).queue;
      run.add(elements.get(i).lease);
      if (i + 1 == elements.size() || !elements.get(i + 1).queue.equals(queue)) {
        queue.leases.acknowledge(run);
        run.clear();
      }
    }
  }
}
