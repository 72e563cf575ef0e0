package io.blipmq.gateway.connection;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The event loops, and the connections that move between them. Each loop looks at itself while it
 * works, and asks the {@link LoopBalance} what to do; one that sleeps is left alone. Any thread.
 */
public final class EventLoops extends MultiThreadIoEventLoopGroup {
  /** How much of a processor must be idle to be one that another loop can have. */
  private static final double IDLE = 0.75;

  private final List<Loop> loops = new ArrayList<>();
  private final LoopBalance balance;

  /** That many event loops, whose threads start when they are needed. */
  public EventLoops(int threads, IoHandlerFactory handlers, LoopBalance balance) {
    super(threads, LoopThread.factory(), handlers);
    this.balance = balance;
    for (EventExecutor each : this) {
      Loop loop = (Loop) each;
      loop.number = loops.size();
      loops.add(loop);
    }
  }

  /** The one for a new connection. */
  @Override
  public IoEventLoop next() {
    return loops.get(balance.place(System.nanoTime()));
  }

  @Override
  protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... args) {
    return new Loop(this, executor, handlers);
  }

  /** One of them. On its thread. */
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
      super(group, executor, handlers);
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
      return super.runIo();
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
     * A connection has had something to do; returns the loop that it should belong to. One that has
     * more to do than all others together stays when only some go: it would make the next loop as
     * busy as this one.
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
