package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Headers;
import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipt;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Workers that lease jobs and settle them with receipts, as the packages do over HTTP. They outlive
 * brokers, vanish with their jobs, answer late and repeat requests.
 */
final class JobWorkers {
  /** The longest retry delay or extension that a worker asks for. */
  static final int MAX_WAIT_MILLIS = 30_000;

  private final JobQueue queue;
  private final SimulationWorld world;
  private final Random random;
  private final JobChecks checks;
  private final List<Grant> held = new ArrayList<>();
  private final List<Grant> former = new ArrayList<>();
  private Receipts receipts;
  private int names;

  /** One delivery. */
  static final class Grant {
    final JobCopy copy;
    final Receipt receipt;
    final String worker;
    final Message message;

    /** Whether the broker has confirmed a verdict or a seek that ends the lease. */
    boolean used;

    /** Whether the receipt comes from an earlier broker. */
    boolean old;

    Grant(JobCopy copy, Receipt receipt, String worker, Message message) {
      this.copy = copy;
      this.receipt = receipt;
      this.worker = worker;
      this.message = message;
    }
  }

  JobWorkers(JobQueue queue, JobChecks checks, Random random) {
    this.queue = queue;
    this.world = queue.world;
    this.checks = checks;
    this.random = random;
  }

  void addActions(JobWorkload.Actions actions) {
    actions.always(8, () -> fetchAsNewWorker(1 + random.nextInt(4)));
    actions.add(3, () -> withAny(held, grant -> fetch(grant.worker, 2, false)));
    actions.add(1, this::workSteadily);
    actions.add(1, this::pressTheRateLimit);
    actions.add(12, () -> withAny(held, this::succeed));
    actions.add(6, () -> withAny(held, this::fail));
    actions.add(
        2,
        () ->
            withAny(held, grant -> settle(grant, new Disposition.Reject(grant.copy.job.error()))));
    actions.add(2, () -> withAny(held, grant -> settle(grant, Disposition.RELEASE)));
    actions.add(2, () -> withAny(held, this::extend));
    actions.add(
        2,
        () ->
            withAny(
                held,
                grant -> settle(grant, new Disposition.Postpone(random.nextInt(MAX_WAIT_MILLIS)))));
    actions.add(
        1, () -> withAny(held, lost -> held.removeIf(grant -> grant.worker.equals(lost.worker))));
    actions.add(2, () -> withAny(former, this::fail));
    actions.add(1, () -> withAny(former, this::succeed));
  }

  private void withAny(List<Grant> grants, Consumer<Grant> action) {
    if (!grants.isEmpty()) {
      Grant grant = grants.get(grants.size() - 1 - random.nextInt(Math.min(grants.size(), 12)));
      action.accept(grant);
      if (random.nextBoolean()) {
        checks.status(grant.copy.job);
      }
    }
  }

  void restarted(boolean lossy) {
    receipts = new Receipts(10_000, random);
    for (Grant grant : all()) {
      grant.used &= !lossy;
      grant.old = true;
    }
  }

  /** Notes that the broker has confirmed a seek, which ends all receipts. */
  void groupMoved() {
    all().forEach(grant -> grant.used = true);
  }

  private List<Grant> all() {
    return Stream.concat(held.stream(), former.stream()).toList();
  }

  /** Finishes every job that can be had now. */
  void drain() {
    do {
      for (Grant grant : List.copyOf(held)) {
        settle(grant, Disposition.ACCEPT);
      }
    } while (fetchAsNewWorker(50) > 0);
  }

  // ---- taking

  /** Takes and finishes jobs as fast as the limits allow, and checks that nothing starves. */
  private void workSteadily() {
    var turns = new TurnCheck(queue);
    int max = 1 + random.nextInt(5);
    for (int i = 0; i < TurnCheck.ROUNDS && turns.isContested(); i++) {
      world.advance(Duration.ofMillis(queue.limits.intervalMillis));
      world.runUntil(() -> false);
      queue.refresh();
      turns.beforeFetch();
      int count = fetchAsNewWorker(max);
      if (count == 0) {
        return;
      }
      List<Grant> got = List.copyOf(held.subList(held.size() - count, held.size()));
      turns.fetched(got.stream().map(grant -> grant.copy).toList());
      got.forEach(grant -> settle(grant, Disposition.ACCEPT));
    }
  }

  /** Asks for jobs a little more often than the rate limit allows. */
  private void pressTheRateLimit() {
    for (int i = 0; i < 10 && queue.limits.intervalMillis > 0; i++) {
      world.advance(Duration.ofMillis(queue.limits.intervalMillis - random.nextInt(20)));
      fetchAsNewWorker(1);
    }
  }

  private int fetchAsNewWorker(int max) {
    return fetch("worker" + ++names, max, true);
  }

  private int fetch(String worker, int max, boolean free) {
    var signaled = new AtomicBoolean();
    List<Lease> leases = new ArrayList<>();
    Fetch fetch =
        world
            .access()
            .fetch(receipts, queue.pattern, queue.options(), worker, () -> signaled.set(true));
    List<Grant> grants = new ArrayList<>();
    boolean received = false;
    try {
      boolean hasRoom = take(fetch, max, leases, signaled);
      fetch.stopWaiting();
      if (free && hasRoom) {
        if (leases.isEmpty() && !queue.paused && !queue.limits.mayHoldBack()) {
          queue.copies.forEach(copy -> copy.waitsAgainMillis = 0);
        }
        checks.progress(leases);
      }
      leases.forEach(lease -> grants.add(delivered(lease, fetch.receipt(lease), worker)));
      if (fetch.mustRecordLeases()) {
        world.awaitRecorded(recorded -> {
          queue.limits.recording(recorded);
          fetch.afterLeasesRecorded(recorded);
        });
        if (world.hasRoom()) {
          grants.forEach(grant -> grant.copy.confirmation().run());
        }
      }
      received = true;
      held.addAll(grants);
      grants.forEach(grant -> grant.copy.received = true);
    } finally {
      fetch.end(received);
      if (!received) {
        grants.forEach(grant -> grant.copy.become(Phase.READY));
      }
    }
    return grants.size();
  }

  /** Takes like a long poll, which may outlast a shortage. Returns whether the broker has room. */
  private boolean take(Fetch fetch, int max, List<Lease> leases, AtomicBoolean signaled) {
    signaled.set(true);
    takeWhenSignaled(fetch, max, leases, signaled);
    if (world.hasRoom() || !leases.isEmpty() || queue.deliverable() == null) {
      return world.hasRoom();
    }
    return world.afterShortage(() -> takeWhenSignaled(fetch, max, leases, signaled))
        && leases.isEmpty();
  }

  private void takeWhenSignaled(Fetch fetch, int max, List<Lease> leases, AtomicBoolean signaled) {
    while (leases.isEmpty() && world.runUntil(signaled::get)) {
      queue.refresh();
      signaled.set(false);
      fetch.take(max, leases::add);
    }
    if (leases.isEmpty()) {
      queue.refresh();
    }
  }

  private Grant delivered(Lease lease, Receipt receipt, String worker) {
    ModelJob job = queue.jobs.get(ModelJob.number(lease.message()));
    SimulationTrace.say(
        "%s gets %s at %d, attempt %d", worker, job, lease.offset(), lease.attempt());
    JobCopy copy = checks.delivery(job, lease, receipt);
    var grant = new Grant(copy, receipt, worker, lease.message());
    copy.become(Phase.HELD);
    copy.restored = false;
    copy.resumable = false;
    copy.earliestRetryMillis = 0;
    leased(grant);
    String id = JobId.of(lease.message(), lease.partition(), lease.offset()).text();
    if (!job.ids.contains(id)) {
      job.ids.add(id);
    }
    return grant;
  }

  private void leased(Grant grant) {
    JobCopy copy = grant.copy;
    long deadline = queue.plan.deadlineMillis();
    copy.holder = grant;
    copy.expiryCounted = false;
    copy.extendedMillis = 0;
    copy.earliestExpiryMillis = world.time().millis() + deadline;
    copy.latestExpiryMillis = Math.max(copy.latestExpiryMillis, queue.nowMillis() + deadline);
  }

  // ---- settling

  private void succeed(Grant grant) {
    ModelJob job = grant.copy.job;
    Headers headers = grant.message.headers();
    if (KeptResults.isWanted(grant.message)) {
      SimulationTrace.say("reply to %s", job);
      job.replied = true;
      Message reply =
          Message.builder(job.result())
              .header(
                  Requester.CORRELATION_DATA, headers.get(Requester.CORRELATION_DATA).orElseThrow())
              .createdMillis(world.time().wallMillis())
              .ttlMillis(KeptResults.LIFETIME.toMillis())
              .build();
      world.call(() -> {
        BrokerTopic results =
            world.broker().topic(headers.get(Requester.RESPONSE_TOPIC).orElseThrow());
        job.resultOffset = world.publish(results, reply, Durability.MEMORY, _ -> {});
      });
      queue.refresh();
    }
    settle(grant, Disposition.ACCEPT);
  }

  private void fail(Grant grant) {
    long delay = random.nextBoolean() ? -1 : random.nextInt(3) * (MAX_WAIT_MILLIS / 2L);
    settle(grant, new Disposition.Retry(delay, grant.copy.job.error()));
  }

  private void extend(Grant grant) {
    settle(
        grant,
        new Disposition.Extend(
            Optional.of(Duration.ofMillis(1 + random.nextInt(MAX_WAIT_MILLIS)))));
  }

  private void settle(Grant grant, Disposition verdict) {
    JobCopy copy = grant.copy;
    SimulationTrace.say("%s: %s for %s at %d", grant.worker, verdict, copy.job, copy.offset);
    if (!(verdict instanceof Disposition.Extend) && held.remove(grant)) {
      former.add(grant);
    }
    copy.job.acknowledged |= verdict instanceof Disposition.Accept;
    boolean live = queue.copies.contains(copy);
    boolean valid =
        live
            && grant.equals(copy.holder)
            && (copy.is(Phase.HELD) || (copy.resumable && copy.is(Phase.READY) && world.hasRoom()));
    boolean free =
        copy.may(Phase.READY)
            || (copy.may(Phase.HELD) && (copy.holder == null || grant.equals(copy.holder)));
    // A late acknowledgement still settles a job that nobody else holds.
    boolean invalid =
        !live || !free || (grant.used && (grant.old || !(verdict instanceof Disposition.Accept)));
    var answer = world.access().settle(receipts, queue.pattern, List.of(grant.receipt), verdict);
    if (valid && random.nextBoolean()) {
      // The request may have to read the job. Its records stay unwritten, so a crash can lose them.
      world.finishReads();
      apply(grant, verdict, !answer.isCompletedExceptionally());
      return;
    }
    if (!world.call(() -> world.await(answer))) {
      if (!invalid) {
        apply(grant, verdict, false);
      }
    } else if (answer.resultNow().unknown().isEmpty()) {
      world.check(
          !invalid, "a %s receipt was accepted for %s", grant.used ? "used" : "stale", copy.job);
      apply(grant, verdict, true);
      confirmed(grant, verdict);
    } else {
      SimulationTrace.say("the receipt is unknown");
      world.check(!valid, "the receipt of the worker that holds %s was refused", copy.job);
    }
  }

  private void confirmed(Grant grant, Disposition verdict) {
    JobCopy copy = grant.copy;
    if (verdict instanceof Disposition.Reject) {
      copy.become(Phase.DEAD);
    }
    if (verdict instanceof Disposition.Accept
        || (world.hasRoom() && !(verdict instanceof Disposition.Extend))) {
      copy.confirmation().run();
      grant.used = true;
    }
  }

  private void apply(Grant grant, Disposition verdict, boolean certain) {
    // A receipt that regains its lease counts as a delivery.
    if (grant.copy.restored) {
      queue.limits.counted();
    }
    JobCopy copy = grant.copy;
    boolean holds = copy.is(Phase.HELD) && grant.equals(copy.holder);
    if (certain) {
      copy.possible.clear();
    }
    copy.resumable = false;
    copy.earliestRetryMillis = 0;
    switch (verdict) {
      case Disposition.Accept _ -> copy.allow(Phase.DONE);
      case Disposition.Reject _ -> copy.allow(Phase.DYING);
      case Disposition.Postpone later -> {
        copy.postponed = true;
        queue.mayReturn(copy, later.delayMillis());
        copy.earliestRetryMillis = certain ? world.time().millis() + later.delayMillis() : 0;
      }
      case Disposition.GiveBack _ -> queue.mayReturn(copy, 0);
      case Disposition.Start _ -> throw new AssertionError("a receipt cannot be started");
      case Disposition.Retry retry -> failed(copy, retry.delayMillis(), certain);
      case Disposition.Extend extend -> {
        copy.allow(Phase.HELD);
        long millis = extend.time().orElseThrow().toMillis();
        if (!holds) {
          leased(grant);
          copy.holder = certain ? grant : null;
          copy.earliestExpiryMillis = 0;
        }
        copy.extendedMillis = certain ? world.time().millis() + millis : 0;
        copy.latestExpiryMillis = Math.max(copy.latestExpiryMillis, queue.nowMillis() + millis);
      }
    }
  }

  private void failed(JobCopy copy, long delayMillis, boolean certain) {
    copy.maxFailures++;
    queue.mayReturn(
        copy, delayMillis < 0 ? queue.plan.backoffMillis(copy.maxFailures) : delayMillis);
    if (copy.maxFailures > queue.plan.maxRetries()) {
      copy.allow(Phase.DYING);
    } else if (certain) {
      copy.earliestRetryMillis = world.time().millis() + (delayMillis < 0 ? 1_000 : delayMillis);
    }
    copy.minFailures += certain ? 1 : 0;
  }
}
