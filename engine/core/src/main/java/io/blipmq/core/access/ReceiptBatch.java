package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.Registry;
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
 * Applies a disposition to the receipts of one request, in their order, and waits for the journal.
 * One thread at a time.
 */
final class ReceiptBatch implements RecordedListener {
  private final Registry registry;
  private final Caller caller;
  private final Receipts receipts;
  private final String pattern;
  private final Disposition disposition;
  private final List<Receipt> unknown = new ArrayList<>();
  private final List<Receipt> late = new ArrayList<>();
  private final List<Receipt> canceled = new ArrayList<>();
  private final Set<Subscription> changed = new LinkedHashSet<>();

  /** For each owner, one failed lease, through which the batch waits for its dead letters. */
  private final Map<Long, Lease> failed = new LinkedHashMap<>();

  private final AtomicInteger unrecorded = new AtomicInteger(1);
  private final CompletableFuture<Receipts.Result> outcome = new CompletableFuture<>();

  /** The group and partition that a receipt refers to. */
  private record Place(Subscription group, Leases leases, Partition partition) {}

  ReceiptBatch(
      Registry registry,
      Caller caller,
      Receipts receipts,
      String pattern,
      Disposition disposition) {
    this.registry = registry;
    this.caller = caller;
    this.receipts = receipts;
    this.pattern = pattern;
    this.disposition = disposition;
  }

  CompletableFuture<Receipts.Result> run(List<Receipt> all) {
    // Release in reverse order. Releasing an earlier message of a key first would take the later
    // ones back, and count an attempt against them.
    proceed((disposition instanceof Disposition.GiveBack ? all.reversed() : all).iterator());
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
    return place.leases().resume(place.partition(), Receipts.claim(receipt, disposition));
  }

  private void applyOrNote(Receipt receipt, @Nullable Place place) {
    if (place == null || !apply(receipt, place)) {
      unknown.add(receipt);
    }
  }

  private boolean mayAcknowledgeLate(Receipt receipt, Place place) {
    return !receipts.isOfEarlierRun(receipt)
        || place.leases().holds(place.partition(), Receipts.claim(receipt, disposition));
  }

  private void awaitJournal() {
    unrecorded.addAndGet(changed.size() + failed.size());
    failed.values().forEach(lease -> lease.afterRecorded(this));
    changed.forEach(group -> group.afterRecorded(this));
    recorded();
  }

  /**
   * Resolves a receipt. Returns null unless this broker issued it for this pattern, its group and
   * topic still exist, and the caller may use the group.
   */
  private @Nullable Place place(Receipt receipt) {
    Subscription group = registry.subscriptions().byId(receipt.group()).orElse(null);
    if (group == null
        || !group.pattern().equals(pattern)
        || !caller.mayUseGroup(group.name())
        || !receipts.isGenuine(receipt, group)) {
      return null;
    }
    BrokerTopic topic = registry.topics().byId(receipt.topic()).orElse(null);
    return topic == null
            || receipt.partition() >= topic.partitions().size()
            || topic.isOfEarlierLap(receipt.offset())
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
    if (!done && disposition instanceof Disposition.Accept && mayAcknowledgeLate(receipt, place)) {
      done =
          place
              .leases()
              .acknowledgeLate(
                  place.partition(), receipt.offset(), owner, receipts.hasReturned(receipt));
    }
    if (done && (!(disposition instanceof Disposition.Extend) || place.leases().areKept())) {
      changed.add(place.group());
    }
    return done;
  }

  private boolean apply(Lease lease, Receipt receipt, Place place) {
    Leases leases = place.leases();
    if (disposition instanceof Disposition.Retry || disposition instanceof Disposition.Reject) {
      failed.put(receipt.owner(), lease);
    }
    if (disposition instanceof Disposition.Extend && leases.isCanceled(lease)) {
      canceled.add(receipt);
    }
    return disposition instanceof Disposition.Accept
        ? leases.acknowledge(List.of(lease)) > 0
        : leases.settle(lease, disposition);
  }

  @Override
  public void recorded() {
    if (unrecorded.decrementAndGet() == 0) {
      outcome.complete(new Receipts.Result(unknown, late, canceled));
    }
  }

  @Override
  public void failed(BlipException reason) {
    outcome.completeExceptionally(reason);
  }
}
