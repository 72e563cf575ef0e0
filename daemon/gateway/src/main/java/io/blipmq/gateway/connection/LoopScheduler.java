package io.blipmq.gateway.connection;

import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the turns of an event loop short while thousands of clients connect, subscribe or leave at
 * once. Netty alone serves every ready socket before it runs a task or polls again. This class
 * knows no sockets, and reads only the given clock. Used on the event loop.
 *
 * <p>A connection that was recently active is always served. The others are in lanes, and each lane
 * gets a slice of a turn. Every {@link Listener} has the first two of its own:
 *
 * <ul>
 *   <li>{@code joining}: new connections whose handshake has begun.
 *   <li>{@code arriving}: listeners, a connection's first input, and hang-ups. While the first lane
 *       is behind, this one gets only some turns, so that begun handshakes finish in time.
 *   <li>{@code quiet}: established connections that were quiet. While it is behind, it gets as much
 *       time as the rest of the last turn took, but only the usual slice for publishing.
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

  /** The number of deferred steps at the start of the last turn. Any thread may read it. */
  volatile int backlog;

  final TaskBudget tasks;

  private final Ticker clock;
  private final Map<@Nullable Object, Listener> listenersByKey = new HashMap<>();
  private final List<Listener> listeners = new ArrayList<>();
  private final Lane quiet = new Lane();

  /** If the quiet lane is behind, the time that all other work took in the last turn. */
  private long restNanos;

  private long turn;

  /** Whether this turn has had an event, and when its first one was. */
  private boolean begun;

  private long nowNanos;

  LoopScheduler(Ticker clock) {
    this.clock = clock;
    this.tasks = new TaskBudget(clock);
  }

  /** Begins a turn, before the poll. */
  void beginTurn() {
    restNanos = quiet.behind ? clock.nanoTime() - nowNanos - quiet.lastSpentNanos : 0;
    turn++;
    begun = false;
    tasks.beginTurn();
    int steps = 0;
    for (int i = 0; i < listeners.size(); i++) {
      steps += listeners.get(i).queueSteps();
    }
    if (backlog != steps) {
      backlog = steps;
    }
  }

  /** Ends the turn's input, after the poll has reported every ready socket. */
  void endPoll() {
    for (int i = 0; i < listeners.size(); i++) {
      listeners.get(i).joining.endTurn();
      listeners.get(i).arriving.endTurn();
    }
    quiet.endTurn();
  }

  /** The new clients of one listener, so that a crowd on one port does not delay another. */
  private final class Listener {
    private final Lane joining = new Lane();
    private final Lane arriving = new Lane();

    /** The sockets with a deferred step, oldest first. */
    private final SequencedSet<Source> deferred = new LinkedHashSet<>();

    /** Whether the task that runs them is queued, which can last for several turns. */
    private boolean stepsQueued;

    private long deferredSteps;

    Listener() {
      listeners.add(this);
    }

    /** Queues the task that runs deferred steps, and returns their number. */
    int queueSteps() {
      if (!deferred.isEmpty() && !stepsQueued) {
        stepsQueued = true;
        // A task keeps the poll from blocking, and counts as the loop's load.
        long beganNanos = clock.nanoTime();
        deferred.getFirst().submit(() -> runDeferred(beganNanos));
      }
      return deferred.size();
    }

    /** Returns a lane's slice of this turn for the listener's clients. */
    long sliceNanos(Lane lane) {
      if (lane == quiet) {
        // Publishers get no more, or long deliveries would let the next turn read even more.
        long nanos = SLICE_NANOS + quiet.ageNanos() / GROWTH_DIVISOR;
        return quiet.publishingNanos < nanos ? Math.max(nanos, restNanos) : nanos;
      }
      if (lane == arriving && arrivalsYield()) {
        return 0;
      }
      // Begun handshakes never get a smaller slice than arrivals.
      long ageNanos = Math.max(lane.ageNanos(), arriving.ageNanos());
      // After long tasks, new connections get as much time.
      long nanos = tasks.hasLeftOver() ? TaskBudget.TURN_NANOS : SLICE_NANOS;
      return nanos + ageNanos / GROWTH_DIVISOR;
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
  }

  private final class Lane {
    private long round;
    private long roundBeganNanos;
    private long spentNanos;
    private long lastSpentNanos;

    /** The part of {@code spentNanos} in which messages may have been published. */
    private long publishingNanos;

    /** Whether the round began in an earlier turn. */
    private boolean behind;

    /** Whether this turn has left a socket of the round waiting. */
    private boolean unfinished;

    long nextRound() {
      return behind ? round + 1 : round;
    }

    boolean admits(long socketRound, long sliceNanos) {
      if (socketRound > round) {
        return false;
      }
      roundBeganNanos = behind ? roundBeganNanos : nowNanos;
      unfinished = spentNanos >= sliceNanos;
      return !unfinished;
    }

    void spend(long nanos, boolean published) {
      spentNanos += nanos;
      publishingNanos += published ? nanos : 0;
    }

    private long ageNanos() {
      return behind ? nowNanos - roundBeganNanos : 0;
    }

    void endTurn() {
      behind = unfinished;
      round += unfinished ? 0 : 1;
      unfinished = false;
      lastSpentNanos = spentNanos;
      spentNanos = 0;
      publishingNanos = 0;
    }
  }

  /** A socket, as the scheduler sees it. */
  abstract class Source {
    private final Listener listener;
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

    /**
     * Creates a socket.
     *
     * @param listener identifies the listener that this is or came from; null if there is none
     * @param beforeMove its state on the loop from which it moves, if any
     */
    Source(@Nullable Object listener, boolean listens, @Nullable Source beforeMove) {
      this.listener = listenersByKey.computeIfAbsent(listener, ignored -> new Listener());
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
      dueStep = listener.deferredSteps + listener.deferred.size();
      listener.deferred.add(this);
    }

    private void runStep() {
      Runnable due = Objects.requireNonNull(step);
      delayNanos = delayNanos();
      step = null;
      listener.deferred.remove(this);
      run(due);
    }

    final long delayNanos() {
      return step == null ? delayNanos : clock.nanoTime() - arrivedNanos;
    }

    /** Returns whether the last turn has left an event of this socket waiting. */
    final boolean isWaiting() {
      return lane != null && reportedTurn == turn;
    }

    /** Handles the event that was reported last. Returns whether that may have published. */
    abstract boolean handleEvent();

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
      } else if (own.admits(round, listener.sliceNanos(own))) {
        lane = null;
        long beganNanos = clock.nanoTime();
        boolean published = serve();
        own.spend(clock.nanoTime() - beganNanos, published);
      }
    }

    /** Enters the lane for an event, and returns it; null if the event need not wait. */
    private @Nullable Lane join(boolean hangUp) {
      boolean isNew = events < NEW_EVENTS && nowNanos - openedNanos < NEW_NANOS + delayNanos;
      if (listens || (isNew && events == 0) || step != null || hangUp) {
        lane = listener.arriving;
      } else if (isNew) {
        lane = listener.joining;
      } else if (nowNanos - servedNanos >= QUIET_NANOS) {
        lane = quiet;
      } else {
        return null;
      }
      round = lane.nextRound();
      return lane;
    }

    private boolean serve() {
      servedNanos = nowNanos;
      events = Math.min(events + 1, NEW_EVENTS);
      return handleEvent();
    }

    /** Called when the socket has closed, or moves to another loop. */
    final void leave() {
      listener.deferred.remove(this);
    }
  }
}
