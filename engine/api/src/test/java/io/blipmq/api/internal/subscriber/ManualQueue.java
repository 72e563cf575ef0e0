package io.blipmq.api.internal.subscriber;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.GuardedBy;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** A receive queue whose source is the test. */
public final class ManualQueue extends ReceiveQueue {
  final Queue<Delivery> source = new ConcurrentLinkedQueue<>();
  final Queue<Delivery> acked = new ConcurrentLinkedQueue<>();
  final Queue<Integer> fetchCounts = new ConcurrentLinkedQueue<>();
  final Queue<Runnable> duringFetch = new ConcurrentLinkedQueue<>();
  final Queue<Integer> futureCounts = new ConcurrentLinkedQueue<>();
  final Semaphore waits = new Semaphore(0);
  public volatile Executor completions = Runnable::run;
  volatile BlipException sourceEnd;
  volatile boolean upToDate = true;

  public ManualQueue(SubscribeOptions options) {
    super("t", options);
  }

  /** Buffers deliveries and gaps, and then signals once. */
  public void add(Object... entries) {
    lock.lock();
    try {
      for (Object entry : entries) {
        if (entry instanceof Gap gap) {
          bufferGap(gap);
        } else {
          buffer.add((Delivery) entry);
        }
      }
    } finally {
      lock.unlock();
    }
    signal();
  }

  long allowance() {
    lock.lock();
    try {
      return allowed();
    } finally {
      lock.unlock();
    }
  }

  @Override
  protected boolean lockForSignal() {
    return lock.tryLock();
  }

  @Override
  protected boolean refresh() {
    return upToDate;
  }

  @Override
  protected void handOver(Delivery delivery, Runnable completion) {
    completions.execute(completion);
  }

  @Override
  protected void ack(Delivery delivery) {
    acked.add(delivery);
  }

  @Override
  protected BlipException sourceEnd() {
    return sourceEnd;
  }

  @Override
  @GuardedBy("lock")
  protected void futureAdded() {
    futureCounts.add(waitingFutures());
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // The check takes super.lock for another lock.
  protected boolean fetch(int count, boolean lingers) {
    fetchCounts.add(count);
    Delivery next = source.poll();
    Optional.ofNullable(duringFetch.poll()).ifPresent(Runnable::run);
    return next == null ? super.fetch(count, lingers) : buffer.add(next);
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // The check takes super.lock for another lock.
  protected long block(boolean picks, long nanos) throws InterruptedException {
    waits.release(nanos > 0 ? 1 : 0);
    return super.block(picks, nanos);
  }
}
