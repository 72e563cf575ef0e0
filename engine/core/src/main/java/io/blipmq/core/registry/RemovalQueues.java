package io.blipmq.core.registry;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.RemovalQueue;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.Share;
import io.blipmq.core.topic.table.RetainedStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Passes the end of a retained value to the subscribers that have asked for removals. They have an
 * index of their own, so that other readers cost a publisher nothing. Changes require the registry
 * lock.
 */
public final class RemovalQueues implements RetainedStore.EndListener {

  private final FilterIndex index;
  private final Map<Subscription, RemovalQueue> queues = new ConcurrentHashMap<>();
  private final AtomicLong freeBytes;

  RemovalQueues(MemoryBudget budget) {
    this.index = new FilterIndex(budget);
    this.freeBytes = new AtomicLong(budget.bytes(Share.REMOVALS));
  }

  /** Opens a queue that ends with its subscription. {@code ready} runs on the timer thread. */
  public RemovalQueue open(
      RetainedStore values, Subscription subscription, List<String> patterns, Runnable ready) {
    // Publishers look for no queue until there has been one.
    values.onEnd(this);
    var queue = new RemovalQueue(subscription, freeBytes, ready);
    queues.put(subscription, queue);
    patterns.forEach(pattern -> index.add(subscription, pattern));
    return queue;
  }

  /**
   * Makes every subscriber scan again, because a value that it skipped may no longer be expired.
   */
  public void clockJumped() {
    queues.values().forEach(RemovalQueue::requestScan);
  }

  void forget(Subscription subscription) {
    RemovalQueue queue = queues.remove(subscription);
    if (queue != null) {
      index.forget(subscription);
      queue.close();
    }
  }

  @Override
  public void ended(String topic, Message value, @Nullable Message successor) {
    index.forEachReading(
        topic,
        subscription -> {
          RemovalQueue queue = queues.get(subscription);
          if (queue != null) {
            queue.ended(topic, value, successor);
          }
        });
  }
}
