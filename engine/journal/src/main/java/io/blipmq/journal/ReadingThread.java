package io.blipmq.journal;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Heartbeat;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The journal's second thread, {@code blipmq-journal-reader}, for all work except writing. It runs
 * tasks in the order of submission, and starts with the first one.
 */
final class ReadingThread {
  interface Task {
    /** Runs the task. If somebody waits for it, the task must report its own failure. */
    void run();

    /** Called instead of {@link #run} if the journal is closed. */
    void refuse();
  }

  /** Idle while no task runs. A long task reports each of its steps. */
  final Heartbeat heartbeat = new Heartbeat();

  private final Supervisor supervisor = new Supervisor();
  private final Consumer<Supervisor.Failure> owner;
  private final boolean threaded;

  /** An array deque would lose its tasks if it ran out of memory while it grows. */
  @SuppressWarnings("JdkObsolete")
  private final Deque<Task> tasks = new LinkedList<>();

  private @Nullable Thread thread;
  private boolean closed;

  /** Without {@code threaded}, tasks run only in {@link #step}. */
  ReadingThread(boolean threaded, Consumer<Supervisor.Failure> owner) {
    this.owner = owner;
    this.threaded = threaded;
  }

  /** Queues a task. Any thread. */
  void submit(Task task) {
    synchronized (this) {
      if (!closed) {
        if (threaded && thread == null) {
          // The new thread may find no memory to create this.
          Runnable loop = this::run;
          Thread created =
              Supervisor.essential(
                  "blipmq-journal-reader", () -> Supervisor.outlastShortage(loop), owner);
          created.start();
          thread = created;
        }
        tasks.add(task);
        notifyAll();
        return;
      }
    }
    task.refuse();
  }

  /** Queues work that nobody waits for, and that closing may drop. Any thread. */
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
      run(task);
    }
  }

  private void run(Task task) {
    heartbeat.working();
    try {
      task.run();
    } catch (Throwable e) {
      supervisor.failed(task.getClass(), e);
      Blocking.survived(e);
    }
    heartbeat.idle();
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
    run(task);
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
