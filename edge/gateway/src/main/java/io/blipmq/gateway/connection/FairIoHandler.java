package io.blipmq.gateway.connection;

import io.blipmq.core.port.Heartbeat;
import io.netty.channel.Channel;
import io.netty.channel.IoEvent;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.nio.NioIoHandle;
import io.netty.channel.unix.FileDescriptor;
import io.netty.util.concurrent.Ticker;
import java.nio.channels.SelectableChannel;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the turns of an event loop short while thousands of clients connect, subscribe or leave at
 * once. Netty alone serves every ready socket before it runs a task or polls again. Used on the
 * event loop, except for {@link #wakeup}.
 *
 * <p>A connection that was recently active is always served. The others are in three lanes, and
 * each lane gets a slice of a turn:
 *
 * <ul>
 *   <li>{@code joining}: new connections whose handshake has begun.
 *   <li>{@code arriving}: listeners, a connection's first input, and hang-ups. While the first lane
 *       is behind, this one gets only some turns, so that begun handshakes finish in time.
 *   <li>{@code quiet}: established connections that were quiet.
 * </ul>
 *
 * <p>An event that does not fit is ignored. Its bytes stay in the kernel, and the next poll reports
 * it again, because both transports are level-triggered. A lane works in rounds: a socket that
 * becomes ready while others wait is served after all of them. So no socket starves, and a socket
 * without input holds no place.
 *
 * <p>A handshake with an expensive first step, as in TLS, defers that step. Its socket is still
 * read, so a client that gives up costs little. Deferred steps get a slice of the same turns as
 * arrivals. A step is due after as many steps as were waiting when it was deferred. If the oldest
 * has waited long and is not due yet, clients ahead of it have given up. It may be about to give up
 * too, which would waste the work, so the newest mostly go first until it is due.
 */
final class FairIoHandler implements IoHandler {
  static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /**
   * The slice grows by this fraction of a round's age, so that a round ends even if the turns are
   * long, or if polling the waiting sockets is expensive.
   */
  private static final int GROWTH_DIVISOR = 128;

  /**
   * A connection is new until it has had this many events, or has reached {@link #NEW_NANOS}, not
   * counting its wait for the first answer.
   */
  static final int NEW_EVENTS = 16;

  static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(5);
  static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Arrivals get at least one of this many turns. */
  private static final int ARRIVAL_SHARE = 8;

  /** After this wait, deferred steps may run out of order. */
  static final long LONG_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * In a long wait, each end of the queue gets at least one of this many steps. So a patient client
   * passes an impatient crowd, and some clients get in even if the oldest all give up just after
   * their step.
   */
  private static final int END_SHARE = 16;

  /** Idle only while the loop waits for its sockets. */
  final Heartbeat heartbeat = new Heartbeat();

  /** The number of deferred steps at the start of the last turn. Any thread may read it. */
  volatile int backlog;

  /** Whether tasks have used up their time in the last turn. New connections then get as much. */
  boolean afterLongTasks;

  private final IoHandler transport;
  private final Ticker clock;
  private final Lane joining = new Lane();
  private final Lane arriving = new Lane();
  private final Lane quiet = new Lane();

  /** The sockets with a deferred step, oldest first. */
  private final SequencedSet<Socket> deferred = new LinkedHashSet<>();

  /** Whether the task that runs them is queued, which can last for several turns. */
  private boolean stepsQueued;

  private long deferredSteps;
  private long turn;

  /** Whether this turn has had an event, and when its first one was. */
  private boolean begun;

  private long nowNanos;

  FairIoHandler(IoHandler transport, Ticker clock) {
    this.transport = transport;
    this.clock = clock;
  }

  @Override
  public int run(IoHandlerContext context) {
    turn++;
    begun = false;
    if (backlog != deferred.size()) {
      backlog = deferred.size();
    }
    if (!deferred.isEmpty() && !stepsQueued) {
      stepsQueued = true;
      // A task keeps the poll from blocking, and counts as the loop's load.
      long beganNanos = clock.nanoTime();
      deferred.getFirst().executor.submit(() -> runDeferred(beganNanos));
    }
    heartbeat.idle();
    int events = transport.run(context);
    heartbeat.working();
    joining.endTurn();
    arriving.endTurn();
    quiet.endTurn();
    return events;
  }

  private boolean arrivalsYield() {
    return joining.behind && turn % ARRIVAL_SHARE != 0;
  }

  /** Runs deferred steps for a slice, which grows if other sockets have made the turn long. */
  private void runDeferred(long turnBeganNanos) {
    stepsQueued = false;
    long beganNanos = clock.nanoTime();
    long sliceNanos =
        arrivalsYield() ? 0 : Math.max(SLICE_NANOS, (beganNanos - turnBeganNanos) / 4);
    while (clock.nanoTime() - beganNanos < sliceNanos) {
      Socket next = nextDeferred();
      if (next == null) {
        return;
      }
      deferredSteps++;
      next.runStep();
    }
  }

  private @Nullable Socket nextDeferred() {
    boolean otherEnd = deferredSteps % END_SHARE == 0;
    boolean newestFirst =
        !deferred.isEmpty()
            && deferred.getFirst().delayNanos() >= LONG_WAIT_NANOS
            && (deferredSteps < deferred.getFirst().dueStep ? !otherEnd : otherEnd);
    for (Socket socket : newestFirst ? deferred.reversed() : deferred) {
      // A step runs only after a poll without news of its socket, because that may be a hang-up.
      if (socket.reportedTurn != turn) {
        return socket;
      }
    }
    return null;
  }

  @Override
  public IoRegistration register(IoHandle handle) throws Exception {
    // Netty has no other public way from a handle to its channel.
    Channel channel = ((Channel.Unsafe) handle).voidPromise().channel();
    Socket socket =
        handle instanceof NioIoHandle
            ? new JdkSocket(channel, handle)
            : new EpollSocket(channel, handle);
    ChannelExecutor.of(channel).socket = socket;
    return transport.register(socket);
  }

  @Override
  public void initialize() {
    transport.initialize();
  }

  @Override
  public void prepareToDestroy() {
    transport.prepareToDestroy();
  }

  @Override
  public void destroy() {
    transport.destroy();
    heartbeat.idle();
  }

  @Override
  public void wakeup() {
    transport.wakeup();
  }

  @Override
  public boolean isCompatible(Class<? extends IoHandle> type) {
    return transport.isCompatible(type);
  }

  private final class Lane {
    private long round;
    private long roundBeganNanos;
    private long spentNanos;

    /** Whether the round began in an earlier turn. */
    private boolean behind;

    /** Whether this turn has left a socket of the round waiting. */
    private boolean unfinished;

    long nextRound() {
      return behind ? round + 1 : round;
    }

    boolean admits(long socketRound) {
      if (socketRound > round) {
        return false;
      }
      roundBeganNanos = behind ? roundBeganNanos : nowNanos;
      // Begun handshakes never get a smaller slice than arrivals.
      long ageNanos = this == joining ? Math.max(ageNanos(), arriving.ageNanos()) : ageNanos();
      long sliceNanos = afterLongTasks && this != quiet ? EventLoops.TASKS_NANOS : SLICE_NANOS;
      unfinished =
          spentNanos >= sliceNanos + ageNanos / GROWTH_DIVISOR
              || (this == arriving && arrivalsYield());
      return !unfinished;
    }

    private long ageNanos() {
      return behind ? nowNanos - roundBeganNanos : 0;
    }

    void endTurn() {
      behind = unfinished;
      round += unfinished ? 0 : 1;
      unfinished = false;
      spentNanos = 0;
    }
  }

  /** A channel's registration with this event loop. */
  // The interface's close may throw any exception.
  @SuppressWarnings("try")
  abstract class Socket implements IoHandle {
    final IoHandle handle;
    private final ChannelExecutor executor;
    private final Channel channel;
    private final boolean listens;
    private long openedNanos = clock.nanoTime();
    private long servedNanos = openedNanos;

    /** The number of events served, up to {@link #NEW_EVENTS}. */
    private int events;

    /** The lane in which an event waits, its round there, and the last turn that reported it. */
    private @Nullable Lane lane;

    private long round;
    private long reportedTurn;

    /** The deferred step, until it runs. */
    private @Nullable Runnable step;

    /** The value of {@code deferredSteps} at which the step is due. */
    private long dueStep;

    /** When the first input was reported, and how long it waited for its answer. */
    private long arrivedNanos;

    private long delayNanos;

    Socket(Channel channel, IoHandle handle) {
      this.handle = handle;
      this.channel = channel;
      this.listens = channel instanceof ServerChannel;
      this.executor = ChannelExecutor.of(channel);
      Socket beforeMove = executor.socket;
      if (beforeMove != null) {
        openedNanos = beforeMove.openedNanos;
        servedNanos = beforeMove.servedNanos;
        events = beforeMove.events;
        arrivedNanos = beforeMove.arrivedNanos;
        if (beforeMove.step != null) {
          defer(beforeMove.step);
        }
      }
    }

    final void defer(Runnable expensive) {
      step = expensive;
      dueStep = deferredSteps + deferred.size();
      deferred.add(this);
    }

    private void runStep() {
      Runnable due = Objects.requireNonNull(step);
      delayNanos = delayNanos();
      step = null;
      deferred.remove(this);
      if (channel.isOpen()) {
        due.run();
      }
    }

    final long delayNanos() {
      return step == null ? delayNanos : clock.nanoTime() - arrivedNanos;
    }

    /** Returns whether the last turn has left an event of this socket waiting. */
    final boolean isWaiting() {
      return lane != null && reportedTurn == turn;
    }

    abstract boolean isHangUp(IoEvent event);

    @Override
    public final void handle(IoRegistration registration, IoEvent event) {
      heartbeat.working();
      if (!begun) {
        begun = true;
        nowNanos = clock.nanoTime();
      }
      reportedTurn = turn;
      if (events == 0) {
        arrivedNanos = lane == null ? nowNanos : arrivedNanos;
        delayNanos = nowNanos - arrivedNanos;
      }
      Lane own = lane == null ? join(event) : lane;
      if (own == null) {
        serve(registration, event);
      } else if (own.admits(round)) {
        lane = null;
        long beganNanos = clock.nanoTime();
        serve(registration, event);
        own.spentNanos += clock.nanoTime() - beganNanos;
      }
    }

    /** Enters the lane for an event, and returns it; null if the event need not wait. */
    private @Nullable Lane join(IoEvent event) {
      boolean isNew = events < NEW_EVENTS && nowNanos - openedNanos < NEW_NANOS + delayNanos;
      if (listens || (isNew && events == 0) || step != null || isHangUp(event)) {
        lane = arriving;
      } else if (isNew) {
        lane = joining;
      } else if (nowNanos - servedNanos >= QUIET_NANOS) {
        lane = quiet;
      } else {
        return null;
      }
      round = lane.nextRound();
      return lane;
    }

    private void serve(IoRegistration registration, IoEvent event) {
      servedNanos = nowNanos;
      events = Math.min(events + 1, NEW_EVENTS);
      handle.handle(registration, event);
    }

    @Override
    public final void registered() {
      handle.registered();
    }

    @Override
    public final void unregistered() {
      deferred.remove(this);
      handle.unregistered();
    }

    @Override
    public final void close() throws Exception {
      handle.close();
    }
  }

  @SuppressWarnings("try")
  private final class EpollSocket extends Socket implements EpollIoHandle {
    EpollSocket(Channel channel, IoHandle handle) {
      super(channel, handle);
    }

    @Override
    boolean isHangUp(IoEvent event) {
      return ((EpollIoEvent) event).ops().contains(EpollIoOps.EPOLLRDHUP);
    }

    @Override
    public FileDescriptor fd() {
      return ((EpollIoHandle) handle).fd();
    }
  }

  @SuppressWarnings("try")
  private final class JdkSocket extends Socket implements NioIoHandle {
    JdkSocket(Channel channel, IoHandle handle) {
      super(channel, handle);
    }

    /** The JDK's selector cannot tell the end of the input from other input. */
    @Override
    boolean isHangUp(IoEvent event) {
      return false;
    }

    @Override
    public SelectableChannel selectableChannel() {
      return ((NioIoHandle) handle).selectableChannel();
    }
  }
}
