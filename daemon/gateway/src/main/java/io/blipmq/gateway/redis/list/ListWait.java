package io.blipmq.gateway.redis.list;

import io.blipmq.core.keyspace.ListTake;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.RedisContext;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command that takes values from lists, and may wait for them. On the connection's event loop.
 */
abstract class ListWait extends Wait implements ListTake.Taker<Reply> {
  final Client client;
  final List<Key> keys;
  private final RedisContext context;

  ListWait(RedisContext context, Client client, List<Key> keys) {
    this.context = context;
    this.client = client;
    this.keys = keys;
  }

  abstract ListTake<Reply> take();

  @Override
  public @Nullable Reply attempt(boolean expired) {
    return take().attempt(expired);
  }

  @Override
  public final void beforeWaiting() {
    reserve(context, keys);
  }

  @Override
  public final void ended() {
    take().end();
  }
}
