package io.blipmq.client;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/** Time that moves when the test says so. Any thread. */
final class ManualTiming implements Timing {
  private final List<Task> tasks = new ArrayList<>();
  private long nowNanos = 1_000_000_000;
  private long reads;

  private record Task(EventLoop loop, long dueNanos, Runnable task) {}

  @Override
  public synchronized long nanoTime() {
    reads++;
    return nowNanos;
  }

  /** How often the clock has been read. */
  synchronized long reads() {
    return reads;
  }

  @Override
  public synchronized Runnable after(EventLoop loop, long delayNanos, Runnable task) {
    Task entry = new Task(loop, nowNanos + delayNanos, task);
    tasks.add(entry);
    return () -> remove(entry);
  }

  private synchronized void remove(Task entry) {
    tasks.remove(entry);
  }

  /** Moves the clock, and hands what is due to the event loop. */
  synchronized void advance(Duration by) {
    nowNanos += by.toNanos();
    for (Iterator<Task> all = tasks.iterator(); all.hasNext(); ) {
      Task task = all.next();
      if (task.dueNanos() <= nowNanos) {
        all.remove();
        try {
          task.loop().execute(task.task());
        } catch (RejectedExecutionException ignored) {
          // The client has closed, and a loop's own timers end with it too.
        }
      }
    }
  }

  synchronized boolean hasTimerIn(Duration delay) {
    return tasks.stream().anyMatch(task -> task.dueNanos() == nowNanos + delay.toNanos());
  }

  synchronized boolean hasTimerWithin(Duration delay) {
    return tasks.stream().anyMatch(task -> task.dueNanos() <= nowNanos + delay.toNanos());
  }

  /** How many timers are set. */
  synchronized int pending() {
    return tasks.size();
  }
}
