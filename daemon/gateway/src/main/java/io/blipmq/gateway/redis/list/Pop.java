package io.blipmq.gateway.redis.list;

import io.blipmq.core.keyspace.Element;
import io.blipmq.core.keyspace.ListAccess;
import io.blipmq.core.keyspace.ListTake;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.RedisContext;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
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

  private final Shape shape;
  private final ListTake<Reply> take;

  /** Checks that the client may read each of the keys. */
  Pop(RedisContext context, Client client, List<Key> keys, boolean left, int count, Shape shape) {
    super(context, client, keys);
    List<ListAccess> lists = new ArrayList<>(keys.size());
    for (Key key : keys) {
      lists.add(ListCommands.readable(context, client, key));
    }
    this.shape = shape;
    this.take = new ListTake<>(lists, left, count, this);
  }

  @Override
  ListTake<Reply> take() {
    return take;
  }

  @Override
  public Reply took(int source, List<Element> elements) {
    Key key = keys.get(source);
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
  public Reply nothing() {
    return shape == Shape.VALUE ? Reply.NULL : Reply.NULL_ARRAY;
  }
}
