package io.blipmq.gateway.connection;

import io.netty.util.concurrent.Ticker;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the turns of an event loop short while thousands of clients connect, subscribe or leave at
 * once. Netty alone serves every ready socket before it runs a task or polls again. It knows no
 * sockets, and reads only the given clock. Used on the event loop.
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
final class LoopScheduler {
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

  /** The number of deferred steps at the start of the last turn. Any thread may read it. */
  volatile int backlog;

  /** Whether tasks have used up their time in the last turn. New connections then get as much. */
  private boolean afterLongTasks;

  private final Ticker clock;
  private final Lane joining = new Lane();
  private final Lane arriving = new Lane();
  private final Lane quiet = new Lane();

  /** The sockets with a deferred step, oldest first. */
  private final SequencedSet<Source> deferred = new LinkedHashSet<>();

  /** Whether the task that runs them is queued, which can last for several turns. */
  private boolean stepsQueued;

  private long deferredSteps;
  private long turn;

  /** Whether this turn has had an event, and when its first one was. */
  private boolean begun;

  private long nowNanos;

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

  LoopScheduler(Ticker clock) {
    this.clock = clock;
  }

  /** Begins a turn, before the poll. */
  void beginTurn() {
    turn++;
    begun = false;
    afterLongTasks = tasksCutOff;
    tasksCutOff = false;
    inTasks = false;
    tasksLimitNanos = TASKS_NANOS;
    if (backlog != deferred.size()) {
      backlog = deferred.size();
    }
    if (!deferred.isEmpty() && !stepsQueued) {
      stepsQueued = true;
      // A task keeps the poll from blocking, and counts as the loop's load.
      long beganNanos = clock.nanoTime();
      deferred.getFirst().submit(() -> runDeferred(beganNanos));
    }
  }

  /** Ends the turn's input, after the poll has reported every ready socket. */
  void endPoll() {
    joining.endTurn();
    arriving.endTurn();
    quiet.endTurn();
  }

  void countRead(int bytes) {
    tasksLimitNanos += bytes * TASKS_NANOS_PER_BYTE;
  }

  /** Notes the length of the queue of tasks before and after this turn's input. */
  void countTasks(int before, int after) {
    dueTasks = after;
    causedTasks = Math.max(0, causedTasks - doneTasks) + after - before;
    doneTasks = 0;
  }

  /** Returns whether the next task may run in this turn. */
  boolean admitsTask() {
    long now = clock.nanoTime();
    tasksBeganNanos = inTasks ? tasksBeganNanos : now;
    inTasks = true;
    long extraNanos = doneTasks < dueTasks ? causedTasks * TASKS_NANOS_PER_TASK : 0;
    tasksCutOff = now - tasksBeganNanos >= tasksLimitNanos + extraNanos;
    doneTasks += tasksCutOff ? 0 : 1;
    return !tasksCutOff;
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
      Source next = nextDeferred();
      if (next == null) {
        return;
      }
      deferredSteps++;
      next.runStep();
    }
  }

  private @Nullable Source nextDeferred() {
    boolean otherEnd = deferredSteps % END_SHARE == 0;
    boolean newestFirst =
        !deferred.isEmpty()
            && deferred.getFirst().delayNanos() >= LONG_WAIT_NANOS
            && (deferredSteps < deferred.getFirst().dueStep ? !otherEnd : otherEnd);
    for (Source socket : newestFirst ? deferred.reversed() : deferred) {
      // A step runs only after a poll without news of its socket, because that may be a hang-up.
      if (socket.reportedTurn != turn) {
        return socket;
      }
    }
    return null;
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
      long sliceNanos = afterLongTasks && this != quiet ? TASKS_NANOS : SLICE_NANOS;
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

  /** A socket, as the scheduler sees it. */
  abstract class Source {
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

    /** Takes over the state that the socket had before it moved to this loop, if any. */
    Source(boolean listens, @Nullable Source beforeMove) {
      this.listens = listens;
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
      run(due);
    }

    final long delayNanos() {
      return step == null ? delayNanos : clock.nanoTime() - arrivedNanos;
    }

    /** Returns whether the last turn has left an event of this socket waiting. */
    final boolean isWaiting() {
      return lane != null && reportedTurn == turn;
    }

    /** Handles the event that was reported last. */
    abstract void handleEvent();

    /** Runs a deferred step, unless the socket has closed. */
    abstract void run(Runnable due);

    /** Queues a task on the event loop. */
    abstract void submit(Runnable task);

    /** Reports an event of this turn's poll. */
    final void ready(boolean hangUp) {
      if (!begun) {
        begun = true;
        nowNanos = clock.nanoTime();
      }
      reportedTurn = turn;
      if (events == 0) {
        arrivedNanos = lane == null ? nowNanos : arrivedNanos;
        delayNanos = nowNanos - arrivedNanos;
      }
      Lane own = lane == null ? join(hangUp) : lane;
      if (own == null) {
        serve();
      } else if (own.admits(round)) {
        lane = null;
        long beganNanos = clock.nanoTime();
        serve();
        own.spentNanos += clock.nanoTime() - beganNanos;
      }
    }

    /** Enters the lane for an event, and returns it; null if the event need not wait. */
    private @Nullable Lane join(boolean hangUp) {
      boolean isNew = events < NEW_EVENTS && nowNanos - openedNanos < NEW_NANOS + delayNanos;
      if (listens || (isNew && events == 0) || step != null || hangUp) {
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

    private void serve() {
      servedNanos = nowNanos;
      events = Math.min(events + 1, NEW_EVENTS);
      handleEvent();
    }

    /** Called when the socket has closed, or moves to another loop. */
    final void leave() {
      deferred.remove(this);
    }
  }
}
