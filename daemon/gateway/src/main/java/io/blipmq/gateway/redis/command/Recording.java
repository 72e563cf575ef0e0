package io.blipmq.gateway.redis.command;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.Completion;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Holds a reply back until the journal has stored several changes. Any thread. */
public final class Recording implements Completion {
  private final PendingReply pending;
  private final AtomicInteger open = new AtomicInteger(1);
  private volatile Reply reply = Reply.OK;
  private volatile @Nullable RedisError failure;

  public Recording(Client client) {
    this.pending = client.pending();
  }

  /** Returns the reply 0, once the journal has the earlier changes that left nothing to remove. */
  public Reply nothingRemoved(Keyspace keys, String key) {
    keys.earlierChanges().ofKey(key, this::next);
    return then(Reply.integer(0));
  }

  /** Returns the listener for one more change. */
  public Completion next() {
    open.incrementAndGet();
    return this;
  }

  /** Ends the changes, and returns a reply that is ready once all are in the journal. */
  public Reply then(Reply success) {
    reply = success;
    recorded();
    return pending;
  }

  @Override
  public void completed(@Nullable BlipException reason) {
    if (reason != null) {
      failure = RedisError.of(reason);
    }
    if (open.decrementAndGet() == 0) {
      RedisError failed = failure;
      pending.complete(failed == null ? reply : failed);
    }
  }
}
