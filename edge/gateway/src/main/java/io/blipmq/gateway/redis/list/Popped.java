package io.blipmq.gateway.redis.list;

import io.blipmq.gateway.redis.command.Client;
import java.util.ArrayList;
import java.util.List;

/**
 * Settles popped elements once their replies are written. Pipelined pops are acknowledged as runs
 * of offsets, because each acknowledgement costs a record in the journal.
 */
final class Popped implements Client.Written {
  private final List<Element> elements;

  Popped(List<Element> elements) {
    this.elements = new ArrayList<>(elements);
  }

  @Override
  public boolean absorb(Client.Written next) {
    return next instanceof Popped other && elements.addAll(other.elements);
  }

  @Override
  public void done(boolean written) {
    if (!written) {
      elements.forEach(Element::giveBack);
      return;
    }
    int first = 0;
    for (int i = 0; i < elements.size(); i++) {
      Element last = elements.get(i);
      last.queue.forget(last);
      if (i + 1 == elements.size() || !follows(last, elements.get(i + 1))) {
        if (last.inFlight) {
          long from = elements.get(first).place.offset();
          last.consumer.accept(last.place.cursor(), from, last.place.offset());
        }
        first = i + 1;
      }
    }
  }

  private static boolean follows(Element one, Element next) {
    return one.inFlight
        && next.inFlight
        && one.consumer.equals(next.consumer)
        && one.place.cursor() == next.place.cursor()
        && one.place.offset() + 1 == next.place.offset();
  }
}
