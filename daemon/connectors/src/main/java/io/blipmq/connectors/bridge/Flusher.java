package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.Position;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Supervisor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Watches the local groups of the {@code out} patterns, for {@link Bridge#flush}. Any thread. */
final class Flusher {
  private static final long MAX_PAUSE_MILLIS = 50;
  private static final int PAGE_SIZE = 100;

  /** Lets a flush with a short timeout find that nothing is waiting. */
  private static final long GRACE_NANOS = 1_000_000_000;

  private final BlipMQ local;
  private final BridgeOptions options;
  private final SubscribeOptions observer;
  private final Forwarder.Counters sent;
  private final Future<?> closed;
  private final Warnings warnings;

  /** The losses that the last complete flush has reported. */
  private volatile Losses reported = new Losses(0, Map.of());

  /** Only the first complete flush looks for the dead letters of earlier runs. */
  private volatile boolean hasReported;

  /** What a complete flush has found in the local broker. */
  private record Findings(Map<String, Long> skipped, Optional<DeadLetterSummary> deadLetters) {}

  /** How many messages the bridge has given up, and how many its groups have skipped by topic. */
  private record Losses(long refused, Map<String, Long> skipped) {
    boolean hasNoneSince(Losses earlier) {
      return refused == earlier.refused
          && earlier.skipped.entrySet().containsAll(skipped.entrySet());
    }
  }

  private record Partition(String topic, int number) {
    Partition(Position at) {
      this(at.topic(), at.partition());
    }
  }

  Flusher(
      BlipMQ local,
      BridgeOptions options,
      SubscribeOptions group,
      Forwarder.Counters sent,
      Future<?> closed,
      Warnings warnings) {
    this.local = local;
    this.options = options;
    this.observer = group.withPrefetch(0);
    this.sent = sent;
    this.closed = closed;
    this.warnings = warnings;
  }

  /**
   * Waits until the groups have passed their present ends, and then for the messages that are still
   * inside the bridge: a group passes a QoS 0 message when it delivers it.
   *
   * @param stages creates a barrier for each stage of the bridge, in the order of a message's way
   * @return false after a timeout
   * @throws IllegalStateException after a loss that no flush has reported
   */
  boolean flush(Duration timeout, Supplier<List<Supplier<BooleanSupplier>>> stages)
      throws InterruptedException {
    long deadlineNanos =
        System.nanoTime()
            + Math.clamp(TimeUnit.NANOSECONDS.convert(timeout), 0, Long.MAX_VALUE / 2);
    Losses before = reported;
    // Calls to a stalled broker have no timeout, so another thread makes them.
    var crossing = new FutureTask<>(() -> awaitCrossing(stages, deadlineNanos));
    Supervisor.startPlatformTask("blipmq-bridge-flush", crossing);
    try {
      Optional<Findings> found =
          crossing.get(deadlineNanos - System.nanoTime() + GRACE_NANOS, TimeUnit.NANOSECONDS);
      if (found.isPresent() && !reportLosses(before, found.get())) {
        throw new IllegalStateException(
            "bridge %s has lost messages: %s".formatted(options.name(), warnings.current()));
      }
      return found.isPresent();
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** Returns the losses that the local broker knows of; empty after a timeout. */
  private Optional<Findings> awaitCrossing(
      Supplier<List<Supplier<BooleanSupplier>>> stages, long deadlineNanos)
      throws InterruptedException {
    boolean isFirst = !hasReported;
    Map<Partition, Long> ends = new HashMap<>();
    List<Consumer> groups = new ArrayList<>();
    try {
      options.out().forEach(pattern -> groups.add(local.subscribe(pattern, observer)));
      positions(groups).forEach(at -> ends.put(new Partition(at), at.end()));
      Predicate<Position> passed =
          at -> at.committed() >= Math.min(at.end(), ends.getOrDefault(new Partition(at), 0L));
      if (!await(() -> positions(groups).allMatch(passed), deadlineNanos)) {
        return Optional.empty();
      }
    } finally {
      groups.forEach(Consumer::close);
    }
    for (Supplier<BooleanSupplier> stage : stages.get()) {
      if (!await(stage.get(), deadlineNanos)) {
        return Optional.empty();
      }
    }
    Map<String, Long> skipped = new HashMap<>();
    ends.keySet().stream()
        .map(Partition::topic)
        .distinct()
        .forEach(topic -> skipped.put(topic, skipped(topic)));
    skipped.values().removeIf(count -> count == 0);
    return Optional.of(new Findings(skipped, isFirst ? deadLetters() : Optional.empty()));
  }

  /** Returns the bridge's pending dead letters of one topic. They outlast the bridge's counters. */
  private Optional<DeadLetterSummary> deadLetters() {
    try {
      return Stream.iterate(
              local.admin().deadLetters("", PAGE_SIZE),
              page -> !page.isEmpty(),
              page -> local.admin().deadLetters(page.getLast().lettersTopic(), PAGE_SIZE))
          .flatMap(List::stream)
          .filter(letters -> letters.group().equals(options.group()))
          .findFirst();
    } catch (BlipException.NotPermitted e) {
      // A bridge in another process works without the watch permission.
      return Optional.empty();
    }
  }

  /** Returns whether nothing was lost since an earlier report. */
  private boolean reportLosses(Losses before, Findings found) {
    // A warning of this run is better, because it has the reason.
    if (found.deadLetters().isPresent() && !warnings.current().containsKey("message-refused")) {
      warnings.raise(
          "message-refused",
          "Messages that were refused earlier have not crossed: "
              + found.deadLetters().get()
              + ". Fix the cause and resend the dead letters, or discard them.",
          Duration.ofHours(1));
    }
    Map<String, Long> skipped = found.skipped();
    skipped.forEach((topic, count) -> {
      if (!count.equals(before.skipped().get(topic))) {
        warnings.raise(
            "message-skipped",
            "Messages on "
                + topic
                + " expired or were dropped while they waited for the bridge. Skipped so far: "
                + count
                + ". Use a longer TTL or a higher limit for messages that must outlast an outage.",
            Duration.ofHours(1));
      }
    });
    Losses now = new Losses(sent.refused().sum(), skipped);
    reported = now;
    hasReported = true;
    return now.hasNoneSince(before) && found.deadLetters().isEmpty();
  }

  private static Stream<Position> positions(List<Consumer> groups) {
    return groups.stream().flatMap(group -> group.positions().stream());
  }

  private long skipped(String topic) {
    try {
      return local.topics().describe(topic).subscriptions().stream()
          .filter(group ->
              group.name().equals(options.group()) && options.out().contains(group.pattern()))
          .mapToLong(group -> group.dropped() + group.expired())
          .sum();
    } catch (BlipException.TopicNotFound e) {
      return 0;
    }
  }

  private boolean await(BooleanSupplier condition, long deadlineNanos) throws InterruptedException {
    for (long pause = 1; !condition.getAsBoolean(); pause = Math.min(pause + 1, MAX_PAUSE_MILLIS)) {
      long leftNanos = deadlineNanos - System.nanoTime();
      if (leftNanos <= 0 || closed.isDone()) {
        return false;
      }
      TimeUnit.NANOSECONDS.sleep(Math.min(leftNanos, TimeUnit.MILLISECONDS.toNanos(pause)));
    }
    return true;
  }
}
