package io.blipmq.gateway.redis.command;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.topic.memory.Share;
import io.blipmq.gateway.connection.GatewayServices;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Counts and limits the memory of blocked commands. One for each gateway; any thread. */
final class WaitMemory {
  /** The memory that a blocked command holds for each key, without the key's name. */
  private static final long KEY_BYTES = 512;

  /** Smaller waits are always admitted: the number of connections bounds them. */
  private static final long SMALL_BYTES = 4 << 10;

  private final GatewayServices services;
  private final AtomicLong used = new AtomicLong();

  WaitMemory(GatewayServices services) {
    this.services = services;
  }

  /** Returns the bytes that it has reserved. */
  long reserve(List<Key> keys) {
    services.refuseIfFull(keys.size() - 1);
    long bytes = keys.stream().mapToLong(key -> KEY_BYTES + 3L * key.name().length).sum();
    long limit = services.broker().budget().bytes(Share.KEY_WAITERS);
    if (used.addAndGet(bytes) > limit && bytes > SMALL_BYTES) {
      used.addAndGet(-bytes);
      throw new BlipException.QueueFull(
          ("no memory to wait for %s: blocked Redis clients may use %d bytes together; wait"
                  + " for fewer keys, or raise memory_limit_bytes")
              .formatted(Plural.plain(keys.size(), "key"), limit));
    }
    services.broker().budget().take(bytes);
    return bytes;
  }

  void release(long bytes) {
    used.addAndGet(-bytes);
    services.broker().budget().release(bytes);
  }
}
