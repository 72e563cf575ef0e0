package io.blipmq.gateway.connection;

import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Shares an event loop's time while thousands of clients connect, catch up or leave. It knows no
 * sockets, and reads only the given clock. Used on the event loop.
 *
 * <p>A turn is a poll, the input that it reports, and then tasks. Recently active connections are
 * served in every turn, and tasks run for up to {@link #TASKS_NANOS}. All other work belongs to a
 * {@link Lane}: one for quiet connections, and four for each {@link Listener}. <b>Every lane gets
 * the same credit in each turn, and pays for the measured time of its work.</b> It cannot save
 * credit, but it carries a debt into the next turn. Work that admits more clients pays {@link
 * #ADMISSION_PRICE} times as much, so that begun work finishes first.
 *
 * <p>Input that has to wait stays in the kernel, and each poll reports it again. Within a lane, a
 * socket waits in proportion to what it has cost lately, so a ping passes expensive requests, and
 * nobody starves. Without a crowd, all input is served in the order of the poll.
 *
 * <p>Short turns alone would let a publisher outrun its deliveries. So active connections also wait
 * while their input is more than {@link #BYTES_PER_PASS} ahead of the tasks. That lasts at most a
 * second, because they then count as quiet.
 */
final class LoopScheduler {
  /** The time that the first of the waiting lanes gets in a turn. */
  static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /** A slice is this much longer for each socket that waits, because polling it takes time too. */
  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(2);

  /**
   * The limit of a turn's tasks, and of a lane's debt. Netty alone allows tasks a second, which
   * connections that yield by posting their next task would use up.
   */
  static final long TASKS_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  static final int ADMISSION_PRICE = 4;

  /**
   * A pass through the queue of tasks lets each subscriber send at least the messages of this much
   * input. An empty queue has sent them all.
   */
  static final int BYTES_PER_PASS = 128 * 1024;

  /**
   * A connection is new until it has had this many events, or has reached {@link #NEW_NANOS}, not
   * counting its wait for the first answer.
   */
  static final int NEW_EVENTS = 16;

  static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(5);
  static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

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

  private final Ticker clock;
  private final List<Lane> lanes = new ArrayList<>();
  private final Map<@Nullable Object, Listener> listeners = new HashMap<>();
  private final Lane quiet = new Lane(1);
  private long turn;

  /** Whether this turn has had an event, and when its first one was. */
  private boolean begun;

  private long nowNanos;

  /** The time that active connections have taken in this turn, and the input of all. */
  private long activeNanos;

  private long readBytes;

  /** Whether this turn has run a task, when it first did, and whether it has left some. */
  private boolean inTasks;

  private long tasksBeganNanos;
  private boolean tasksCutOff;

  /** The input whose deliveries may still be queued, and whether this turn waits for them. */
  private long undeliveredBytes;

  private boolean inputAhead;
  private int tasksLeftInPass;

  LoopScheduler(Ticker clock) {
    this.clock = clock;
  }

  /** Gives each lane its credit, before the poll. The poll must not block if steps are deferred. */
  void beginTurn() {
    long creditNanos = Long.MAX_VALUE;
    int steps = 0;
    for (int i = 0; i < lanes.size(); i++) {
      Lane lane = lanes.get(i);
      creditNanos = Math.min(creditNanos, lane.neededNanos());
      steps += lane.deferred.size();
    }
    // The lanes also get as much time as the work outside them has taken.
    creditNanos =
        Math.max(
            creditNanos == Long.MAX_VALUE ? ADMISSION_PRICE * SLICE_NANOS : creditNanos,
            tasksCutOff ? TASKS_NANOS : Math.min(activeNanos, TASKS_NANOS));
    for (int i = 0; i < lanes.size(); i++) {
      lanes.get(i).beginTurn(creditNanos);
    }
    if (backlog != steps) {
      backlog = steps;
    }
    turn++;
    activeNanos = 0;
    readBytes = 0;
    begun = false;
    inTasks = false;
    tasksCutOff = false;
    inputAhead = isInputAhead();
  }

  /** Lets the lanes spend their credit, after the poll. Returns the time that they have taken. */
  long endPoll() {
    long spentNanos = 0;
    for (int i = 0; i < lanes.size(); i++) {
      spentNanos += lanes.get(i).serveWaiting();
    }
    return spentNanos;
  }

  void countRead(int bytes) {
    readBytes += bytes;
    // Input that has already waited does not add up, or a long catch-up would leave a long debt.
    undeliveredBytes =
        inputAhead ? Math.max(undeliveredBytes, readBytes) : undeliveredBytes + bytes;
  }

  /** Returns whether active connections would wait for deliveries, if a turn began now. */
  boolean isInputAhead() {
    return undeliveredBytes > BYTES_PER_PASS;
  }

  /** Returns whether a task may run now, given the number of tasks in the queue. */
  boolean admitsTask(int queued) {
    if (queued == 0) {
      undeliveredBytes = 0;
      tasksLeftInPass = 0;
      return false;
    }
    long now = clock.nanoTime();
    tasksBeganNanos = inTasks ? tasksBeganNanos : now;
    inTasks = true;
    tasksCutOff = now - tasksBeganNanos >= TASKS_NANOS;
    if (tasksCutOff) {
      return false;
    }
    tasksLeftInPass = (tasksLeftInPass == 0 ? queued : tasksLeftInPass) - 1;
    if (tasksLeftInPass == 0) {
      undeliveredBytes = Math.max(0, undeliveredBytes - BYTES_PER_PASS);
    }
    return true;
  }

  /** The lanes of one listener's clients, so that a crowd on one port does not delay another. */
  private final class Listener {
    /** New connections whose first input has been served. */
    final Lane joining = new Lane(1);

    /** Accepting, first input, hang-ups, and input behind a deferred step. */
    final Lane arriving = new Lane(ADMISSION_PRICE);

    final Lane hellos = new Lane(ADMISSION_PRICE);
    final Lane resumes = new Lane(ADMISSION_PRICE);
  }

  /**
   * One kind of work: events of sockets, or deferred steps.
   *
   * <p>A socket with a deferred step is still read, so a client that gives up costs little. A step
   * is due after as many steps as were waiting when it was deferred. If the oldest has waited long
   * and is not due yet, clients ahead of it have given up. It may be about to give up too, which
   * would waste the work, so the newest mostly go first until it is due.
   */
  private final class Lane {
    private final int price;
    private long creditNanos;

    /** The sockets that this turn has reported and not served. */
    private final List<Source> waiting = new ArrayList<>();

    /** Whether the last turn has left any. */
    private boolean behind;

    /** The sockets with a deferred step, oldest first. */
    private final SequencedSet<Source> deferred = new LinkedHashSet<>();

    private long stepsRun;

    Lane(int price) {
      this.price = price;
      creditNanos = price * SLICE_NANOS;
      lanes.add(this);
    }

    /** Returns the credit that would pay its debt and a slice, or the maximum if nothing waits. */
    long neededNanos() {
      return waiting.isEmpty() && deferred.isEmpty()
          ? Long.MAX_VALUE
          : price * (SLICE_NANOS + POLL_NANOS * waiting.size()) - Math.min(creditNanos, 0);
    }

    void beginTurn(long grantedNanos) {
      creditNanos = Math.min(creditNanos, 0) + grantedNanos;
      behind = !waiting.isEmpty();
      waiting.clear();
    }

    void offer(Source source) {
      if (behind || creditNanos <= 0) {
        waiting.add(source);
      } else {
        pay(source.serve());
      }
    }

    long serveWaiting() {
      long spentNanos = 0;
      if (creditNanos > 0 && !waiting.isEmpty()) {
        waiting.sort(Comparator.comparingDouble(Source::costPerWait));
        int served = 0;
        while (creditNanos > 0 && served < waiting.size()) {
          spentNanos += pay(waiting.get(served++).serve());
        }
        waiting.subList(0, served).clear();
      }
      Source next;
      while (creditNanos > 0 && !deferred.isEmpty() && (next = nextDeferred()) != null) {
        spentNanos += pay(next.runStep());
      }
      return spentNanos;
    }

    private long pay(long nanos) {
      creditNanos = Math.max(creditNanos - price * nanos, -TASKS_NANOS);
      return nanos;
    }

    private @Nullable Source nextDeferred() {
      Source oldest = deferred.getFirst();
      boolean otherEnd = stepsRun % END_SHARE == 0;
      boolean newestFirst =
          oldest.delayNanos() >= LONG_WAIT_NANOS
              && (stepsRun < oldest.dueStep ? !otherEnd : otherEnd);
      for (Source source : newestFirst ? deferred.reversed() : deferred) {
        // A step runs only after a poll without news of its socket, because that may be a hang-up.
        if (source.reportedTurn != turn) {
          return source;
        }
      }
      return null;
    }
  }

  /** An expensive step that a connection can defer. */
  enum Step {
    /** The answer to a TLS hello. */
    HELLO,
    /** A subscription from a bookmark, which visits each of its topics. */
    RESUME
  }

  private record Deferral(Step step, Runnable work, long sinceNanos) {}

  /** A socket, as the scheduler sees it. */
  abstract class Source {
    private final Listener listener;
    private final boolean listens;
    private long openedNanos = clock.nanoTime();
    private long servedNanos = openedNanos;

    /** The number of events served, up to {@link #NEW_EVENTS}. */
    private int events;

    /** A moving average of the time that its events and steps have taken. */
    private long costNanos;

    /** Whether an event waits, since when, in which lane, and the last turn that reported it. */
    private boolean waits;

    private long readyNanos;
    private @Nullable Lane lane;
    private long reportedTurn;
    private @Nullable Deferral deferral;

    /** The number of steps of its lane after which the deferred one is due. */
    private long dueStep;

    /** How long its first input and its finished steps have waited. */
    private long delayNanos;

    /**
     * Creates a socket.
     *
     * @param listener identifies the listener that this is or came from; null if there is none
     * @param beforeMove its state on the loop from which it moves, if any
     */
    Source(@Nullable Object listener, boolean listens, @Nullable Source beforeMove) {
      this.listener = listeners.computeIfAbsent(listener, ignored -> new Listener());
      this.listens = listens;
      if (beforeMove != null) {
        openedNanos = beforeMove.openedNanos;
        servedNanos = beforeMove.servedNanos;
        events = beforeMove.events;
        costNanos = beforeMove.costNanos;
        if (beforeMove.deferral != null) {
          enqueue(beforeMove.deferral);
        }
      }
    }

    /** Handles the event that was reported last. */
    abstract void handleEvent();

    /** Runs a deferred step; false if the socket has closed. */
    abstract boolean run(Runnable work);

    /** Reports an event of this turn's poll. */
    final void ready(boolean hangUp) {
      if (!begun) {
        begun = true;
        nowNanos = clock.nanoTime();
      }
      reportedTurn = turn;
      readyNanos = waits ? readyNanos : nowNanos;
      waits = true;
      if (events == 0) {
        delayNanos = nowNanos - readyNanos;
      }
      lane = lane == null ? laneFor(hangUp) : lane;
      if (lane != null) {
        lane.offer(this);
      } else if (!inputAhead) {
        activeNanos += serve();
      }
    }

    /** Returns null for an active connection. */
    private @Nullable Lane laneFor(boolean hangUp) {
      boolean isNew = events < NEW_EVENTS && nowNanos - openedNanos < NEW_NANOS + delayNanos;
      if (listens || (isNew && events == 0) || deferral != null || hangUp) {
        return listener.arriving;
      }
      return isNew ? listener.joining : nowNanos - servedNanos >= QUIET_NANOS ? quiet : null;
    }

    private double costPerWait() {
      return (costNanos + 1.0) / (nowNanos - readyNanos + SLICE_NANOS);
    }

    private long serve() {
      long beganNanos = clock.nanoTime();
      long bytesBefore = readBytes;
      waits = false;
      lane = null;
      servedNanos = nowNanos;
      events = Math.min(events + 1, NEW_EVENTS);
      handleEvent();
      // So much input is no handshake, and must wait for its deliveries like any other.
      events = readBytes - bytesBefore >= BYTES_PER_PASS ? NEW_EVENTS : events;
      return measure(beganNanos);
    }

    private long measure(long beganNanos) {
      long nanos = clock.nanoTime() - beganNanos;
      costNanos += (nanos - costNanos) / 4;
      return nanos;
    }

    /** Defers a step. It replaces one that still waits. */
    final void defer(Step step, Runnable work) {
      leave();
      enqueue(new Deferral(step, work, clock.nanoTime()));
    }

    private void enqueue(Deferral next) {
      Lane own = laneOf(next);
      deferral = next;
      dueStep = own.stepsRun + own.deferred.size();
      own.deferred.add(this);
    }

    private Lane laneOf(Deferral some) {
      return some.step() == Step.HELLO ? listener.hellos : listener.resumes;
    }

    private long runStep() {
      long beganNanos = clock.nanoTime();
      Deferral due = Objects.requireNonNull(deferral);
      delayNanos = delayNanos();
      leave();
      deferral = null;
      laneOf(due).stepsRun += run(due.work()) ? 1 : 0;
      return measure(beganNanos);
    }

    /** Returns how long its first input and its steps have waited so far. */
    final long delayNanos() {
      return delayNanos + (deferral == null ? 0 : clock.nanoTime() - deferral.sinceNanos());
    }

    /** Returns whether the last turn has left an event of this socket waiting. */
    final boolean isWaiting() {
      return waits && reportedTurn == turn;
    }

    /** Gives up its step's place, because the socket has closed or moves to another loop. */
    final void leave() {
      if (deferral != null) {
        laneOf(deferral).deferred.remove(this);
      }
    }
  }
}
