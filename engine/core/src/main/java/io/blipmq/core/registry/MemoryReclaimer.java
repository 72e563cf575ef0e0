package io.blipmq.core.registry;

import io.blipmq.api.internal.LineBudget;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.delivery.OfflineSession;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.registry.MemorySurvey.Backlog;
import io.blipmq.core.registry.MemorySurvey.IdleMessages;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.core.topic.MemoryEviction.Idle;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.Reclaimer;
import io.blipmq.core.topic.memory.Share;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The order in which memory gives way; see {@link Step}. Any thread; one at a time does the work.
 *
 * <p>A <i>pass</i> surveys the topics, and then takes the steps in order until it has freed a
 * thirty-second of the limit. From three quarters of the limit, publishers and the maintenance
 * round advance the pass by a bounded amount each, and never wait for one another. At the limit, a
 * publisher completes a pass, because it would otherwise be refused.
 *
 * <p>A pass that cannot reach its goal is not repeated until memory has grown by another
 * thirty-second, so the cost of surveys stays in proportion to what is published.
 */
public final class MemoryReclaimer implements Reclaimer {
  private static final Logger LOG = Logger.of(MemoryReclaimer.class);
  private static final Duration LOG_PERIOD = Duration.ofMinutes(1);

  /** How many topics one call below the limit surveys or evicts from. */
  private static final int MAX_WORK = 512;

  /** A survey keeps one backlog for this many bytes of the limit, and at least a minimum. */
  private static final int LIMIT_PER_BACKLOG = 8 << 10;

  private static final int MIN_BACKLOGS = 256;

  /**
   * A publisher gives up after this many passes, because other threads can undo each one. It is
   * three times what the surveys need to cover as many cursors as the memory can hold.
   */
  private static final int MAX_PASSES = 128;

  /** What gives way, in order. When nothing can, {@link MemoryBudget} refuses. */
  public enum Step {
    /** History that nobody waits for, longest first. */
    HISTORY,

    /**
     * Payloads that the journal has, of readers that are late and of offline sessions. Nothing is
     * lost.
     */
    JOURNALED,

    /**
     * Messages that only memory has, of the slowest reader first. That reader loses them. Without a
     * journal, only a passive reader does.
     */
    BACKLOG;

    /** Returns its name in metrics and in the log. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The stages of a pass, in order. Several of them make up a {@link Step}. */
  public enum Stage {
    HISTORY,
    LIGHT_TOPICS,
    DIVIDED_CHUNKS,
    JOURNALED_RETENTION,
    TAILS,
    LATE_JOURNALED_BACKLOGS,
    OFFLINE_SESSIONS,
    OVERSIZED_BACKLOGS,
    UNUSED,
    LATE_QOS0_BACKLOGS,
    OFFLINE_SESSIONS_WITH_QOS0,
    RESULTS,
    PASSIVE_READERS,
    QOS0_RETENTION,
    JOURNALED_BACKLOGS,
    QOS0_BACKLOGS
  }

  private final Registry registry;
  private final EngineServices services;
  private final MemoryBudget budget;
  private final Map<Step, Long> freed = new ConcurrentHashMap<>();

  /** The refusals that the timer thread has logged. */
  private long loggedRefusals;

  private final LineBudget refusalLines;

  /** Guards the fields below. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Map<Step, LineBudget> stepLines = new EnumMap<>(Step.class);
  private Map<Subscription, MemorySurvey.Lag> lags = Map.of();
  private @Nullable Pass current;

  /** The last arrival number when the previous pass began. */
  private long surveyedArrival;

  private final ReclaimPause pause;

  MemoryReclaimer(Registry registry) {
    this.registry = registry;
    this.services = registry.services();
    this.budget = services.budget();
    this.pause = new ReclaimPause(services);
    this.refusalLines = new LineBudget(services::nanos, 1, LOG_PERIOD);
  }

  /** Returns the bytes that a step has freed since the start. */
  public long freedBytes(Step step) {
    return freed.getOrDefault(step, 0L);
  }

  /** Relieves memory that has grown without a publish, or could not give way before. */
  public void round() {
    logRefusals();
    if (budget.pressure() != MemoryPressure.NONE) {
      relieve();
    } else if (lock.tryLock()) {
      try {
        current = null;
        pause.end();
        budget.relieveAbove(0);
        if (budget.bytesUntilShort() > 2 * passBytes()) {
          lags = Map.of();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /** Logs the last step, refusal. Runs on the timer thread. */
  private void logRefusals() {
    long refusals = budget.messageRefusals() + budget.state().finalRefusals();
    boolean refusesState = budget.state().isRefusing();
    if (refusals > loggedRefusals && refusalLines.take() >= 0) {
      LOG.warn(
          "event=memory_refused refusals={} used_bytes={} limit_bytes={} state_full={}"
              + " see blipmq explain",
          refusals - loggedRefusals,
          budget.usedBytes(),
          budget.limitBytes(),
          refusesState);
      loggedRefusals = refusals;
    }
  }

  @Override
  public void relieve() {
    // An eviction runs callbacks, which may publish.
    if (lock.isHeldByCurrentThread() || !lock.tryLock()) {
      return;
    }
    try {
      Pass pass = current == null ? new Pass(budget.shortFromBytes(), false) : current;
      current = null;
      for (int i = 0; i < MAX_WORK; i++) {
        if (!pass.advance()) {
          finish(pass);
          return;
        }
      }
      current = pass;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void makeRoom(long bytes) {
    if (lock.isHeldByCurrentThread()) {
      return;
    }
    lock.lock();
    try {
      long fits = budget.ceilingBytes() - bytes;
      boolean paused = pause.isActive();
      // Nothing gives way for a message that cannot fit beside the state.
      if (budget.usedBytes() <= fits || paused || budget.state().fixedBytes() > fits) {
        return;
      }
      current = null;
      long work = 0;
      int passes = 0;
      boolean more;
      Pass pass;
      do {
        // One eviction may let other messages go, which the survey has found to be needed.
        long before = totalFreedBytes();
        pass = new Pass(fits, true);
        while (pass.advance()) {
          work++;
        }
        finish(pass);
        more = pass.hasLeftBacklogs() || totalFreedBytes() - before > budget.reserveBytes();
      } while (more && budget.usedBytes() > fits && ++passes < MAX_PASSES);
      if (budget.usedBytes() > fits) {
        pause.begin(work, pass.survey);
      } else {
        pause.end();
      }
    } finally {
      lock.unlock();
    }
  }

  private long totalFreedBytes() {
    return Stream.of(Step.values()).mapToLong(this::freedBytes).sum();
  }

  private int maxBacklogs() {
    return (int) Math.max(MIN_BACKLOGS, budget.limitBytes() / LIMIT_PER_BACKLOG);
  }

  private long passBytes() {
    return budget.bytes(Share.RECLAIMED_AT_ONCE);
  }

  private void finish(Pass pass) {
    lags = pass.survey.lags();
    surveyedArrival = pass.arrival;
    budget.relieveAbove(budget.usedBytes() + passBytes());
    pass.firstHolders.forEach((step, holder) -> {
      LineBudget lines =
          stepLines.computeIfAbsent(step, any -> new LineBudget(services::nanos, 1, LOG_PERIOD));
      if (lines.take() >= 0) {
        log(step, holder);
      }
    });
  }

  private void log(Step step, Holder holder) {
    Map<String, Object> pairs = new LinkedHashMap<>();
    pairs.put("step", step.label());
    if (!holder.topic().isEmpty()) {
      pairs.put("topic", holder.topic());
    }
    if (!holder.subscription().isEmpty()) {
      pairs.put("subscription", holder.subscription());
    }
    pairs.put("total_bytes", freedBytes(step));
    LOG.infoPairs("memory_reclaimed", pairs);
  }

  /** Whose memory gave way; a name is empty if there is none. */
  private record Holder(String topic, String subscription) {}

  /** Does one unit of work; returns false if it has none left. */
  private interface Work {
    boolean advance();
  }

  /** Work that is planned when its turn comes, and stops once memory is down to its goal. */
  private record Task(Stage stage, long goalBytes, Supplier<Work> plan) {}

  /** One survey, and the evictions that follow from it. */
  private final class Pass {
    final MemorySurvey survey =
        new MemorySurvey(registry.topics().all().iterator(), lags, maxBacklogs());
    final Map<Step, Holder> firstHolders = new EnumMap<>(Step.class);
    private final Queue<Task> tasks = new ArrayDeque<>();
    private final long goalBytes;
    private @Nullable Work work;
    private boolean evictedBacklog;
    private final long arrival = services.arrivals().last();
    private @Nullable TailRelief tails;

    /** The last subscription that has lost messages. Another does only if that is not enough. */
    private @Nullable Subscription loser;

    /** Plans to bring memory a thirty-second below a mark. */
    Pass(long markBytes, boolean atLimit) {
      goalBytes = markBytes - passBytes();
      add(Stage.HISTORY, () -> idle(Idle.HISTORY, Step.HISTORY, 0));
      add(Stage.LIGHT_TOPICS, () -> this::evictLight);
      add(
          Stage.DIVIDED_CHUNKS,
          () -> each(survey.partitions(), MemoryEviction::divideBehindReaders));
      add(Stage.JOURNALED_RETENTION, () -> idle(Idle.JOURNALED, Step.JOURNALED, 0));
      add(Stage.TAILS, () -> tails(atLimit));
      add(
          Stage.LATE_JOURNALED_BACKLOGS,
          () -> backlogs(one -> one.isLate() && one.unread().journaled()));
      add(Stage.OFFLINE_SESSIONS, () -> sessions(false));
      if (!atLimit) {
        add(
            Stage.OVERSIZED_BACKLOGS,
            () -> backlogs(one -> one.isLate() && one.bytes() > budget.backlogShareBytes()));
        return;
      }
      add(Stage.UNUSED, () -> each(survey.partitions(), this::evictUnused));
      add(
          Stage.LATE_QOS0_BACKLOGS,
          () -> backlogs(one -> one.isLate() && !one.unread().journaled()));
      add(Stage.OFFLINE_SESSIONS_WITH_QOS0, () -> sessions(true));
      add(Stage.RESULTS, () -> idle(Idle.RESULTS, Step.HISTORY, budget.bytes(Share.FRESH_RESULTS)));
      add(
          Stage.PASSIVE_READERS,
          () -> each(List.of(registry), Registry::reclaimFromPassiveReaders));
      add(Stage.QOS0_RETENTION, () -> idle(Idle.REQUESTED, Step.BACKLOG, 0));
      // No earlier survey may have seen a reader, if memory has filled at a stroke.
      add(Stage.JOURNALED_BACKLOGS, () -> backlogs(one -> one.unread().journaled()));
      tasks.add(
          new Task(
              Stage.QOS0_BACKLOGS,
              markBytes,
              () ->
                  backlogs(
                      one -> !one.unread().journaled() && (one.isLate() || !hasLeftBacklogs()))));
    }

    /** Whether another survey may find more backlogs like those that this pass has evicted. */
    boolean hasLeftBacklogs() {
      return (survey.isPartial() && evictedBacklog) || isOutdated();
    }

    private boolean isOutdated() {
      return tails != null && tails.hasChanged();
    }

    private Work tails(boolean atLimit) {
      tails = new TailRelief(registry, survey, atLimit, surveyedArrival);
      return tails::advance;
    }

    private void add(Stage stage, Supplier<Work> plan) {
      tasks.add(new Task(stage, goalBytes, plan));
    }

    boolean advance() {
      if (survey.advance()) {
        return true;
      }
      MemoryEviction large = survey.withLargeTail().poll();
      if (large != null) {
        large.divide();
        return true;
      }
      Task task = tasks.peek();
      long usedBytes = budget.usedBytes();
      if (task == null || usedBytes <= task.goalBytes()) {
        return false;
      }
      Work next = work == null ? task.plan().get() : work;
      work = next;
      if (!next.advance()) {
        tasks.remove();
        work = null;
        if (task.stage() == Stage.TAILS && isOutdated()) {
          Blocking.reached(Stage.TAILS);
          // Nobody may lose messages before a survey has compared the new cursors with the others.
          tasks.removeIf(later -> later.stage().compareTo(Stage.OVERSIZED_BACKLOGS) > 0);
        }
      } else if (budget.usedBytes() < usedBytes || task.stage() == Stage.DIVIDED_CHUNKS) {
        Blocking.reached(task.stage());
      }
      return true;
    }

    private static <T> Work each(List<T> all, Consumer<T> action) {
      Iterator<T> next = all.iterator();
      return () -> {
        boolean more = next.hasNext();
        if (more) {
          action.accept(next.next());
        }
        return more;
      };
    }

    /** Evicts what offline sessions have left unacknowledged. */
    private Work sessions(boolean mayLose) {
      return each(
          List.copyOf(registry.subscriptions().all()),
          one -> {
            long bytes = new OfflineSession(one).evict(mayLose);
            count(Step.JOURNALED, bytes, new Holder("", one.name()));
          });
    }

    private boolean evictLight() {
      long bytes = registry.reclaimFromLightTopics();
      count(Step.HISTORY, bytes, new Holder("", ""));
      return bytes > 0;
    }

    private void evictUnused(MemoryEviction partition) {
      count(Step.HISTORY, partition.evictUnused(), partition, "");
    }

    /** Shortens the longest idle messages of a kind, but spares some bytes of the shortest. */
    private Work idle(Idle kind, Step step, long sparedBytes) {
      Queue<IdleMessages> longest = survey.idle(kind);
      long[] left = {longest.stream().mapToLong(IdleMessages::bytes).sum()};
      return () -> {
        IdleMessages first = left[0] > sparedBytes ? longest.poll() : null;
        if (first == null) {
          return false;
        }
        long bytes = first.partition().evictIdle();
        count(step, bytes, first.partition(), "");
        left[0] -= Math.min(bytes, first.bytes());
        if (bytes > 0 && bytes < first.bytes()) {
          longest.add(new IdleMessages(first.partition(), first.bytes() - bytes));
        }
        return true;
      };
    }

    /** Evicts backlogs, those of the slowest subscription first. */
    private Work backlogs(Predicate<Backlog> which) {
      List<Backlog> chosen = survey.slowestFirst(which);
      // Losing less than the reserve would help nobody: the memory is held by something else.
      boolean worthIt =
          survey.isPartial()
              || chosen.stream().allMatch(one -> one.unread().journaled())
              || chosen.stream().mapToLong(Backlog::bytes).sum() > budget.reserveBytes();
      Queue<Backlog> slowest = new ArrayDeque<>(worthIt ? chosen : List.of());
      return () -> {
        Backlog first = slowest.peek();
        if (first == null) {
          return false;
        }
        Step step = first.unread().journaled() ? Step.JOURNALED : Step.BACKLOG;
        if (step == Step.BACKLOG) {
          if (loser != null && !loser.equals(first.subscription()) && isEnough()) {
            return false;
          }
          loser = first.subscription();
        }
        long bytes = first.partition().evict(first.unread());
        evictedBacklog |= bytes >= 0;
        first.lag().evicted |= bytes >= 0 && step == Step.BACKLOG;
        count(step, bytes, first.partition(), first.subscription().name());
        if (bytes < 0) {
          slowest.remove();
        }
        return true;
      };
    }

    private boolean isEnough() {
      return budget.usedBytes() <= goalBytes + passBytes();
    }

    private void count(Step step, long bytes, MemoryEviction partition, String subscription) {
      count(step, bytes, new Holder(partition.partition().topic().name(), subscription));
    }

    private void count(Step step, long bytes, Holder holder) {
      if (bytes > 0) {
        freed.merge(step, bytes, Long::sum);
        firstHolders.putIfAbsent(step, holder);
      }
    }
  }
}
