package io.blipmq.gateway.connection;

import io.blipmq.api.internal.Supervisor;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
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

  private final List<Loop> loops = new ArrayList<>();
  private final LoopBalance balance;
  private volatile Consumer<Supervisor.Failure> owner = failure -> {};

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

  /** Sets who is told if a loop fails. */
  public void whenFailed(Consumer<Supervisor.Failure> listener) {
    owner = listener;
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

    private Loop(IoEventLoopGroup group, Executor executor, IoHandlerFactory handlers) {
      super(
          group,
          executor,
          own -> new FairIoHandler(handlers.newHandler(own), Ticker.systemTicker()));
    }

    private Heartbeat heartbeat() {
      return ((FairIoHandler) ioHandler()).heartbeat;
    }

    LoopScheduler scheduler() {
      return ((FairIoHandler) ioHandler()).scheduler;
    }

    private int backlog() {
      return scheduler().backlog;
    }

    private EventLoops group() {
      return (EventLoops) parent();
    }

    @Override
    protected void run() {
      Runnable turns = super::run;
      Supervisor.essential(() -> Supervisor.outlastShortage(turns), this::failed).run();
    }

    private void failed(Supervisor.Failure failure) {
      group().owner.accept(failure);
      var ignored = shutdownGracefully(0, 0, TimeUnit.SECONDS);
      confirmShutdown();
    }

    @Override
    protected int runIo() {
      long now = System.nanoTime();
      if (now - sinceNanos >= group().balance.windowNanos()) {
        measure(now, now - sinceNanos);
      }
      int earlierTasks = pendingTasks();
      int events = super.runIo();
      scheduler().tasks.countTasks(earlierTasks, pendingTasks());
      return events;
    }

    @Override
    protected @Nullable Runnable pollTask() {
      heartbeat().working();
      return hasTasks() && scheduler().tasks.admitsTask() ? super.pollTask() : null;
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
