package io.blipmq.gateway.connection;

import io.blipmq.api.internal.LineBudget;
import io.blipmq.api.spi.Logger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Counts and logs every disconnect, refusal and drop with its {@link Cause}. Each combination of
 * action and cause has its own budget of log lines, so that a flood of one does not hide another.
 * Any thread.
 */
public final class Incidents {
  private static final Logger LOG = Logger.of(Incidents.class);
  private static final int CAUSES = Cause.values().length;
  private static final int BURST = 20;
  private static final Duration LINE_INTERVAL = Duration.ofSeconds(5);
  private static final int MAX_DETAIL_CHARS = 500;

  private final LongSupplier nanos;
  private final AtomicReferenceArray<Tally> tallies =
      new AtomicReferenceArray<>(Action.values().length * CAUSES);

  /** What happened to the client. */
  public enum Action {
    DISCONNECTED,
    /** A request failed, and the client was told. */
    REFUSED,
    /** A message was lost, and no client was told. */
    DROPPED;

    /** Returns the name that operators see. */
    public String code() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * How often an action had a cause.
   *
   * @param total since the start
   * @param recent in the last ten minutes
   * @param example the client and the detail of the last one that was logged
   */
  public record Count(Action action, Cause cause, long total, long recent, String example) {}

  Incidents(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Reports a lost message of a client that need not be connected, such as a will. */
  public void dropped(Cause cause, String client, String detail) {
    report(Action.DROPPED, cause, () -> Map.of("client", client), detail);
  }

  /**
   * Reports an incident.
   *
   * @param who the pairs that identify the client; called only if a line is written
   */
  void report(Action action, Cause cause, Supplier<Map<String, ?>> who, String detail) {
    Tally tally = tally(action, cause);
    tally.total.increment();
    tally.recent.add();
    long suppressed = tally.budget.take();
    if (suppressed < 0) {
      return;
    }
    String shown =
        detail.length() <= MAX_DETAIL_CHARS ? detail : detail.substring(0, MAX_DETAIL_CHARS) + "…";
    Map<String, Object> pairs = new LinkedHashMap<>(who.get());
    tally.example = name(pairs) + ": " + shown;
    pairs.put("reason", cause.code());
    if (!shown.isEmpty()) {
      pairs.put("detail", shown);
    }
    if (suppressed > 0) {
      pairs.put("suppressed", suppressed);
    }
    LOG.infoPairs("event=" + action.code(), pairs);
  }

  private static String name(Map<String, Object> pairs) {
    List<String> parts = new ArrayList<>();
    for (String key : List.of("client", "principal", "peer")) {
      if (pairs.containsKey(key)) {
        parts.add(key + " " + pairs.get(key));
      }
    }
    return String.join(", ", parts);
  }

  /** Every combination that has occurred, in the order of the actions and causes. */
  public List<Count> counts() {
    List<Count> counts = new ArrayList<>();
    for (int i = 0; i < tallies.length(); i++) {
      Tally tally = tallies.get(i);
      if (tally != null) {
        counts.add(
            new Count(
                tally.action, tally.cause, tally.total.sum(), tally.recent.sum(), tally.example));
      }
    }
    return counts;
  }

  // The ordinals index an array of this process only.
  @SuppressWarnings("EnumOrdinal")
  private Tally tally(Action action, Cause cause) {
    int index = action.ordinal() * CAUSES + cause.ordinal();
    if (tallies.get(index) == null) {
      tallies.compareAndSet(index, null, new Tally(action, cause));
    }
    return tallies.get(index);
  }

  private final class Tally {
    final Action action;
    final Cause cause;
    final LongAdder total = new LongAdder();
    final RecentCount recent = new RecentCount(nanos);
    final LineBudget budget;
    volatile String example = "";

    Tally(Action action, Cause cause) {
      this.action = action;
      this.cause = cause;
      // Ordinary disconnects are as frequent as connects, and get the same budget.
      this.budget =
          cause.concern() == Cause.Concern.NONE && action == Action.DISCONNECTED
              ? new LineBudget(nanos)
              : new LineBudget(nanos, BURST, LINE_INTERVAL);
    }
  }
}
