package io.blipmq.gateway.redis.list;

import io.blipmq.core.keyspace.Element;
import io.blipmq.gateway.redis.command.Client;
import java.util.ArrayList;
import java.util.List;

/** Settles popped values once their replies are written. Pipelined pops are settled together. */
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
    if (written) {
      Element.acknowledge(elements);
    } else {
      elements.forEach(Element::giveBack);
    }
  }
}
