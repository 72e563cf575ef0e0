package io.blipmq.gateway.connection;

import io.blipmq.core.port.Heartbeat;
import io.blipmq.gateway.connection.balance.FewestLoops;
import io.blipmq.gateway.connection.balance.LoopBalance;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The event loops, between which connections can move. Each active loop measures its own load and
 * asks the {@link LoopBalance} what to do; a sleeping loop is never woken for that. Any thread.
 */
public final class EventLoops extends MultiThreadIoEventLoopGroup {
  /** The fraction of a processor that must be idle before another loop may use it. */
  private static final double IDLE = 0.75;

  /** With more deferred handshakes than this, a loop is busy before its measured load shows it. */
  private static final int SMALL_BACKLOG = 16;

  /**
   * A loop returns to its sockets after this much time in tasks. Netty alone allows a second, which
   * connections that yield by posting their next task would use up.
   */
  static final long TASKS_NANOS = 50_000_000;

  /**
   * Each byte that a turn has read adds this much, up to Netty's second. A burst then waits in its
   * socket while it is delivered, instead of overflowing the subscribers' queues.
   */
  private static final long TASKS_NANOS_PER_BYTE = 4_000;

  /**
   * Each task that a turn's input has caused adds this much, until those tasks have run. A few
   * bytes can wake thousands of subscribers.
   */
  private static final long TASKS_NANOS_PER_TASK = 1_000_000;

  private final List<Loop> loops = new ArrayList<>();
  private final LoopBalance balance;

  /** Creates the event loops. Their threads start on first use. */
  public EventLoops(int threads, IoHandlerFactory handlers, LoopBalance balance) {
    super(threads, LoopThread.factory(), handlers);
    this.balance = balance;
    for (EventExecutor each : this) {
      Loop loop = (Loop) each;
      loop.number = loops.size();
      loops.add(loop);
    }
  }

  /** Returns the loop for a new connection. */
  @Override
  public IoEventLoop next() {
    Loop placed = loops.get(balance.place(System.nanoTime()));
    return placed.backlog() <= SMALL_BACKLOG
        ? placed
        : Collections.min(loops, Comparator.comparingInt(Loop::backlog));
  }

  /** Returns the heartbeat of each loop. */
  public List<Heartbeat> heartbeats() {
    return loops.stream().map(Loop::heartbeat).toList();
  }

  @Override
  protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... args) {
    return new Loop(this, executor, handlers);
  }

  /** One event loop. Used on its own thread. */
  static final class Loop extends SingleThreadIoEventLoop {
    private int number;
    private long window = 1;
    private long sinceNanos = System.nanoTime();
    private long idleNanos;
    private boolean busy;
    private int connections;
    private int works;
    private int worksBefore;
    private Loop next = this;
    private int leaving;

    /** Whether this turn has asked for a task, and when it first did. */
    private boolean inTasks;

    private long tasksBeganNanos;
    private long tasksLimitNanos = TASKS_NANOS;
    private boolean tasksCutOff;

    /** The tasks that input has caused. Those that a turn could not run count again. */
    private int causedTasks;

    /** The queue's length after this turn's input, and the number of tasks run since. */
    private int dueTasks;

    private int doneTasks;

    private Loop(IoEventLoopGroup group, Executor executor, IoHandlerFactory handlers) {
      super(
          group,
          executor,
          own -> new FairIoHandler(handlers.newHandler(own), Ticker.systemTicker()));
    }

    private Heartbeat heartbeat() {
      return ((FairIoHandler) ioHandler()).heartbeat;
    }

    void countRead(int bytes) {
      tasksLimitNanos += bytes * TASKS_NANOS_PER_BYTE;
    }

    private int backlog() {
      return ((FairIoHandler) ioHandler()).backlog;
    }

    private EventLoops group() {
      return (EventLoops) parent();
    }

    @Override
    protected int runIo() {
      long now = System.nanoTime();
      if (now - sinceNanos >= group().balance.windowNanos()) {
        measure(now, now - sinceNanos);
      }
      ((FairIoHandler) ioHandler()).afterLongTasks = tasksCutOff;
      tasksCutOff = false;
      inTasks = false;
      tasksLimitNanos = TASKS_NANOS;
      int earlierTasks = pendingTasks();
      int events = super.runIo();
      dueTasks = pendingTasks();
      causedTasks = Math.max(0, causedTasks - doneTasks) + dueTasks - earlierTasks;
      doneTasks = 0;
      return events;
    }

    @Override
    protected @Nullable Runnable pollTask() {
      heartbeat().working();
      if (!hasTasks()) {
        return null;
      }
      long now = System.nanoTime();
      tasksBeganNanos = inTasks ? tasksBeganNanos : now;
      inTasks = true;
      long extraNanos = doneTasks < dueTasks ? causedTasks * TASKS_NANOS_PER_TASK : 0;
      tasksCutOff = now - tasksBeganNanos >= tasksLimitNanos + extraNanos;
      doneTasks += tasksCutOff ? 0 : 1;
      return tasksCutOff ? null : super.pollTask();
    }

    @Override
    protected void afterRunningAllTasks() {
      super.afterRunningAllTasks();
      LoopThread.tasksDone();
    }

    private void measure(long now, long nanos) {
      double load = Math.min(1, (double) getAndResetAccumulatedActiveTimeNanos() / nanos);
      boolean wasBusy = busy;
      boolean processorIdle = false;
      busy = load >= FewestLoops.BUSY;
      if (busy) {
        long before = idleNanos;
        idleNanos = IdleTime.nanos();
        processorIdle = wasBusy && idleNanos - before >= IDLE * nanos;
      }
      LoopBalance.Move move =
          group()
              .balance
              .measured(new LoopBalance.Work(number, load, connections, processorIdle, now));
      next = group().loops.get(move.loop());
      leaving = move.connections();
      connections = 0;
      worksBefore = works;
      works = 0;
      sinceNanos = now;
      window++;
    }

    /**
     * Records a connection's activity, and returns the loop that it should belong to. When only
     * some connections move, one that is busier than all others together stays, because it would
     * make the next loop just as busy.
     */
    Loop worked(ChannelExecutor connection) {
      works++;
      if (connection.window != window) {
        connection.worksBefore = connection.window == window - 1 ? connection.works : 0;
        connection.works = 0;
        connection.window = window;
        connections++;
      }
      connection.works++;
      boolean all = leaving == LoopBalance.ALL;
      if (leaving == 0
          || connection.moving
          || (!all && connection.worksBefore > worksBefore / 2)
          || next.isShuttingDown()) {
        return this;
      }
      leaving -= all ? 0 : 1;
      return next;
    }
  }
}
