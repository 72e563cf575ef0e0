package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.delivery.LeaseWaiter;
import org.jspecify.annotations.Nullable;

/**
 * How a blocked pop waits for one of its keys: as a consumer of the list, or with a watch while the
 * key is no list. One thread, except for the watch's call.
 */
final class KeyWait {
  private final Lists lists;
  private final String key;
  private final String owner;
  private final Runnable wake;
  private @Nullable Runnable endWatch;
  private volatile boolean watchSpent;

  // Guarded by this lock, which comes after that of the watches.
  @GuardedBy("this")
  private @Nullable ListQueue queue;

  @GuardedBy("this")
  private @Nullable LeaseWaiter waiter;

  @GuardedBy("this")
  private boolean ended;

  KeyWait(Lists lists, String key, String owner, Runnable wake) {
    this.lists = lists;
    this.key = key;
    this.owner = owner;
    this.wake = wake;
  }

  /** Wakes the pop when the list may have a value for it; perhaps at once. */
  void await(ListQueue list) {
    endWatch();
    awaitValue(list);
  }

  private synchronized void awaitValue(ListQueue list) {
    if (ended) {
      return;
    }
    if (waiter == null || !list.equals(queue)) {
      closeWaiter();
      waiter = list.leases.waiter(owner, wake);
      queue = list;
    }
    waiter.await();
  }

  /** Watches a key that is no list; returns whether the pop may have missed something before. */
  boolean watch() {
    if (endWatch != null && !watchSpent) {
      return false;
    }
    closeWaiter();
    endWatch();
    watchSpent = false;
    endWatch = lists.keys.watch(key, this::announced);
    return true;
  }

  /** Watches are told in order, so clients keep their places in line when the list is created. */
  private void announced() {
    watchSpent = true;
    ListQueue list = lists.queues.known(key);
    if (list == null || lists.views.has(key)) {
      wake.run();
      return;
    }
    try {
      awaitValue(list);
    } catch (BlipException e) {
      wake.run();
    }
  }

  private void endWatch() {
    if (endWatch != null) {
      endWatch.run();
      endWatch = null;
    }
  }

  private synchronized void closeWaiter() {
    if (waiter != null) {
      waiter.close();
      waiter = null;
    }
  }

  void end() {
    endWatch();
    synchronized (this) {
      ended = true;
      closeWaiter();
    }
  }
}
