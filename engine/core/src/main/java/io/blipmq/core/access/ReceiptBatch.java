package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.core.outcome.RecordedListener;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.subscription.Lease;
import io.blipmq.core.subscription.Leases;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Applies a verdict to the receipts of one request, in their order, and waits for the journal. One
 * thread at a time.
 */
final class ReceiptBatch implements RecordedListener {
  private final Registry registry;
  private final Receipts receipts;
  private final String pattern;
  private final Verdict verdict;
  private final List<Receipt> unknown = new ArrayList<>();
  private final List<Receipt> late = new ArrayList<>();
  private final List<Receipt> canceled = new ArrayList<>();
  private final Set<Subscription> changed = new LinkedHashSet<>();

  /** For each owner, one failed lease, through which the batch waits for its dead letters. */
  private final Map<Long, Lease> failed = new LinkedHashMap<>();

  private final AtomicInteger unrecorded = new AtomicInteger(1);
  private final CompletableFuture<Verdict.Outcome> outcome = new CompletableFuture<>();

  /** The group and partition that a receipt refers to. */
  private record Place(Subscription group, Leases leases, Partition partition) {}

  ReceiptBatch(Registry registry, Receipts receipts, String pattern, Verdict verdict) {
    this.registry = registry;
    this.receipts = receipts;
    this.pattern = pattern;
    this.verdict = verdict;
  }

  CompletableFuture<Verdict.Outcome> run(List<Receipt> all) {
    // Release in reverse order. Releasing an earlier message of a key first would take the later
    // ones back, and count an attempt against them.
    proceed((verdict instanceof Verdict.Release ? all.reversed() : all).iterator());
    return outcome;
  }

  /** Goes through the receipts; continues on the journal's thread when it has to read a message. */
  private void proceed(Iterator<Receipt> rest) {
    while (rest.hasNext()) {
      Receipt receipt = rest.next();
      Place place = place(receipt);
      CompletableFuture<?> resumed = place == null ? null : resume(receipt, place);
      if (resumed != null && !resumed.isDone()) {
        var ignored =
            resumed
                .thenRun(() -> {
                  applyOrNote(receipt, place);
                  proceed(rest);
                })
                .exceptionally(this::abort);
        return;
      }
      if (resumed != null && resumed.isCompletedExceptionally()) {
        abort(resumed.exceptionNow());
        return;
      }
      applyOrNote(receipt, place);
    }
    awaitJournal();
  }

  private @Nullable Void abort(Throwable failure) {
    outcome.completeExceptionally(
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure);
    return null;
  }

  /** Restores the lease of a receipt that was issued before a restart; otherwise returns null. */
  private @Nullable CompletableFuture<?> resume(Receipt receipt, Place place) {
    if (!receipts.isOfEarlierRun(receipt)) {
      return null;
    }
    return place.leases().resume(place.partition(), Receipts.claim(receipt, verdict));
  }

  private void applyOrNote(Receipt receipt, @Nullable Place place) {
    if (place == null || !apply(receipt, place)) {
      unknown.add(receipt);
    }
  }

  private boolean mayAcknowledgeLate(Receipt receipt, Place place) {
    return !receipts.isOfEarlierRun(receipt)
        || place.leases().holds(place.partition(), Receipts.claim(receipt, verdict));
  }

  private void awaitJournal() {
    unrecorded.addAndGet(changed.size() + failed.size());
    failed.values().forEach(lease -> lease.afterRecorded(this));
    changed.forEach(group -> group.afterRecorded(this));
    recorded();
  }

  /**
   * Resolves a receipt. Returns null unless this broker issued it for this pattern, and its group
   * and topic still exist.
   */
  private @Nullable Place place(Receipt receipt) {
    if (!receipts.isGenuine(receipt)) {
      return null;
    }
    Subscription group = registry.subscriptions().byId(receipt.group()).orElse(null);
    if (group == null || !group.pattern().equals(pattern)) {
      return null;
    }
    BrokerTopic topic = registry.topics().byId(receipt.topic()).orElse(null);
    return topic == null || receipt.partition() >= topic.partitions().size()
        ? null
        : new Place(
            group, receipts.leases(registry, group), topic.partitions().get(receipt.partition()));
  }

  private boolean apply(Receipt receipt, Place place) {
    String owner = Receipts.name(receipt.owner());
    Lease lease = place.leases().find(place.partition(), receipt.offset(), owner);
    boolean done = lease != null && apply(lease, receipt, place);
    if (!done && receipts.hasReturned(receipt)) {
      late.add(receipt);
    }
    if (!done && verdict instanceof Verdict.Acknowledge && mayAcknowledgeLate(receipt, place)) {
      done =
          place
              .leases()
              .acknowledgeLate(
                  place.partition(), receipt.offset(), owner, receipts.hasReturned(receipt));
    }
    if (done && (!(verdict instanceof Verdict.Extend) || place.leases().areKept())) {
      changed.add(place.group());
    }
    return done;
  }

  private boolean apply(Lease lease, Receipt receipt, Place place) {
    Leases leases = place.leases();
    if (verdict instanceof Verdict.Retry || verdict instanceof Verdict.Reject) {
      failed.put(receipt.owner(), lease);
    }
    if (verdict instanceof Verdict.Extend && leases.isCanceled(lease)) {
      canceled.add(receipt);
    }
    return switch (verdict) {
      case Verdict.Postpone later -> leases.postpone(lease, later.delayMillis());
      case Verdict.Acknowledge ignored -> leases.acknowledge(List.of(lease)) > 0;
      case Verdict.Retry retry -> leases.retry(lease, retry.delayMillis(), retry.reason());
      case Verdict.Release ignored -> leases.release(lease);
      case Verdict.Reject reject -> leases.reject(lease, reject.reason());
      case Verdict.Extend extend ->
          leases.extend(
              lease,
              extend.time().or(() -> place.group().settingsInForce().ackDeadline()).orElseThrow());
    };
  }

  @Override
  public void recorded() {
    if (unrecorded.decrementAndGet() == 0) {
      outcome.complete(new Verdict.Outcome(unknown, late, canceled));
    }
  }

  @Override
  public void failed(BlipException reason) {
    outcome.completeExceptionally(reason);
  }
}
