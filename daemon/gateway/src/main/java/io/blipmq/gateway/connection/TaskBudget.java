package io.blipmq.gateway.connection;

import io.netty.util.concurrent.Ticker;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long an event loop runs tasks before it returns to its sockets. Turns are short while
 * subscribers catch up, but input earns time for its deliveries. A burst then waits in its socket,
 * instead of overflowing the subscribers' queues. Used on the event loop.
 */
final class TaskBudget {
  /**
   * The time for a turn's tasks. Netty alone allows a second, which connections that yield by
   * posting their next task would use up.
   */
  static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The limit with all earned time. Netty checks its own only after every 64 tasks. */
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Each byte that a turn has read earns this much. */
  private static final long NANOS_PER_BYTE = 4_000;

  /**
   * Each task that a turn's input has caused earns this much, until those tasks have run. A few
   * bytes can wake thousands of subscribers.
   */
  private static final long NANOS_PER_TASK = 1_000_000;

  /**
   * A pass through the queue of tasks usually lets each subscriber send the messages of this much
   * input. So while tasks are left over anyway, that much earns nothing in each pass. Otherwise
   * subscribers that catch up would spend the time, and each longer turn would find more input.
   */
  private static final int BYTES_PER_PASS = 128 * 1024;

  private final Ticker clock;

  /** Whether this turn has asked for a task, and when it first did. */
  private boolean begun;

  private long beganNanos;
  private long limitNanos = TURN_NANOS;

  /** Whether the tasks have used up their time in this turn, and in the last one. */
  private boolean usedUp;

  private boolean leftOver;

  /** The tasks that input has caused. Those that a turn could not run count again. */
  private int causedTasks;

  /** The queue's length after this turn's input, and the number of tasks run since. */
  private int dueTasks;

  private int doneTasks;

  /** The tasks that are left of the current pass, and the input that it still covers. */
  private int passTasks;

  private int passBytes;

  TaskBudget(Ticker clock) {
    this.clock = clock;
  }

  void beginTurn() {
    leftOver = usedUp;
    passTasks -= Math.min(passTasks, doneTasks);
    if (passTasks == 0) {
      passBytes = BYTES_PER_PASS;
    }
    usedUp = false;
    begun = false;
    limitNanos = TURN_NANOS;
  }

  /** Returns whether the tasks of the last turn have used up their time. */
  boolean hasLeftOver() {
    return leftOver;
  }

  void countRead(int bytes) {
    int covered = leftOver ? Math.min(bytes, passBytes) : 0;
    passBytes -= covered;
    limitNanos += (bytes - covered) * NANOS_PER_BYTE;
  }

  /** Notes the length of the queue of tasks before and after this turn's input. */
  void countTasks(int before, int after) {
    dueTasks = after;
    passTasks = passTasks == 0 ? after : passTasks;
    causedTasks = Math.max(0, causedTasks - doneTasks) + after - before;
    doneTasks = 0;
  }

  /** Returns whether the next task may run in this turn. */
  boolean admitsTask() {
    long now = clock.nanoTime();
    beganNanos = begun ? beganNanos : now;
    begun = true;
    long extraNanos = doneTasks < dueTasks ? causedTasks * NANOS_PER_TASK : 0;
    usedUp = now - beganNanos >= Math.min(limitNanos + extraNanos, MAX_NANOS);
    doneTasks += usedUp ? 0 : 1;
    return !usedUp;
  }
}
