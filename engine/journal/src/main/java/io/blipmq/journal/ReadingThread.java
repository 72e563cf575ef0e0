package io.blipmq.journal;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The journal's second thread, {@code blipmq-journal-reader}, for all work except writing. It runs
 * tasks in the order of submission, and starts with the first one.
 */
final class ReadingThread {
  interface Task {
    /** Runs the task. Must not throw. */
    void run();

    /** Called instead of {@link #run} if the journal is closed. */
    void refuse();
  }

  private final boolean threaded;
  private final Deque<Task> tasks = new ArrayDeque<>();
  private @Nullable Thread thread;
  private boolean closed;

  /** Without {@code threaded}, tasks run only in {@link #step}. */
  ReadingThread(boolean threaded) {
    this.threaded = threaded;
  }

  /** Queues a task. Any thread. */
  void submit(Task task) {
    synchronized (this) {
      if (!closed) {
        tasks.add(task);
        if (threaded && thread == null) {
          thread = Thread.ofPlatform().daemon().name("blipmq-journal-reader").unstarted(this::run);
          thread.start();
        }
        notifyAll();
        return;
      }
    }
    task.refuse();
  }

  /**
   * Queues work that nobody waits for, and that closing may drop. It must not throw. Any thread.
   */
  void background(Runnable work) {
    submit(
        new Task() {
          @Override
          public void run() {
            work.run();
          }

          @Override
          public void refuse() {}
        });
  }

  private void run() {
    for (Task task = take(); task != null; task = take()) {
      task.run();
    }
  }

  private synchronized @Nullable Task take() {
    while (tasks.isEmpty() && !closed) {
      try {
        wait();
      } catch (InterruptedException e) {
        // Only close() ends this thread.
      }
    }
    return tasks.poll();
  }

  /** Runs one task on the calling thread; returns false if none is waiting. */
  boolean step() {
    Task task;
    synchronized (this) {
      task = tasks.poll();
    }
    if (task == null) {
      return false;
    }
    task.run();
    return true;
  }

  /** Refuses the queued tasks, and stops the thread after its current task. */
  void close() {
    Deque<Task> refused;
    Thread running;
    synchronized (this) {
      closed = true;
      refused = new ArrayDeque<>(tasks);
      tasks.clear();
      running = thread;
      notifyAll();
    }
    refused.forEach(Task::refuse);
    if (running != null && !Thread.currentThread().equals(running)) {
      Uninterruptibly.join(running);
    }
  }
}
