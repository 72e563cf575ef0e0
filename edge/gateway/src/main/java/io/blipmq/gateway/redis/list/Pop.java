package io.blipmq.gateway.redis.list;

import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;

/**
 * LPOP, RPOP, BLPOP, BRPOP, LMPOP and BLMPOP. The elements are acknowledged once the reply is
 * written.
 */
final class Pop extends ListWait {
  /** What the reply looks like. */
  enum Shape {
    VALUE,
    VALUES,
    KEY_AND_VALUE,
    KEY_AND_VALUES
  }

  private final Client client;
  private final Shape shape;

  Pop(Lists lists, Client client, List<Key> keys, boolean left, int count, Shape shape) {
    super(lists, keys, "", left, count);
    this.client = client;
    this.shape = shape;
  }

  @Override
  Reply took(Key key, List<Element> elements) {
    client.afterWritten(new Popped(elements));
    return out -> {
      switch (shape) {
        case VALUE -> {}
        case VALUES -> out.array(elements.size());
        case KEY_AND_VALUE -> out.array(2).bulk(key.name());
        case KEY_AND_VALUES -> out.array(2).bulk(key.name()).array(elements.size());
      }
      for (Element element : elements) {
        out.bulk(element.message());
      }
    };
  }

  @Override
  Reply nothing() {
    return shape == Shape.VALUE ? Reply.NULL : Reply.NULL_ARRAY;
  }
}
