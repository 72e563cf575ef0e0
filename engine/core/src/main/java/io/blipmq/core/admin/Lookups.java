package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.explain.Explainer;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.search.Lookup;
import io.blipmq.core.search.LookupResult;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.search.Searched;
import io.blipmq.core.search.Waiters;
import io.blipmq.core.search.Watch;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;

/** Answers lookups of jobs and keys, with one caller's permissions. Any thread. */
public final class Lookups {
  private final Registry registry;
  private final MessageFinder finder;
  private final Caller caller;
  private final Waiters waiters;
  private final Runnable pause;

  Lookups(Registry registry, Explainer explainer, Caller caller) {
    this(registry, explainer.finder(), explainer.waiters(), caller, () -> {});
  }

  private Lookups(
      Registry registry, MessageFinder finder, Waiters waiters, Caller caller, Runnable pause) {
    this.registry = registry;
    this.finder = finder.pausing(pause);
    this.waiters = waiters;
    this.caller = caller;
    this.pause = pause;
  }

  /** Returns lookups that run an action between their steps; see {@link MessageFinder#pausing}. */
  public Lookups pausing(Runnable action) {
    return new Lookups(registry, finder, waiters, caller, action);
  }

  /** Opens a watch for one request. The caller must release it. */
  public Watch watch() {
    return waiters.open(caller.name());
  }

  /** Opens a watch that this caller's requests share. The caller must release it. */
  public Watch watch(String name) {
    return waiters.open(caller.name(), name);
  }

  /** Opens a watch for one job, with a listener. The caller must release it. */
  public Watch watch(Lookup.OfJob job, Runnable listener) {
    Watch watch = watch();
    try {
      watch.change(List.of(), Map.of("", job));
    } catch (BlipException e) {
      watch.release(listener);
      throw e;
    }
    watch.listen(listener);
    return watch;
  }

  /** Runs {@link Watch#poll} as this caller. May wait for the log. */
  public void poll(Watch watch, BiPredicate<String, LookupResult> sink) {
    watch.poll(
        this::resolve,
        name -> registry.topics().awakeStoring(name).map(BrokerTopic::name).orElse(name),
        sink);
  }

  /** Polls a watch for one job; returns the job's status if it has ended. May wait for the log. */
  public Optional<JobStatus> pollJob(Watch watch) {
    List<JobStatus> ended = new ArrayList<>(1);
    poll(
        watch,
        (ref, result) -> {
          if (result instanceof LookupResult.Refused refused) {
            throw refused.reason();
          }
          return ended.add(((LookupResult.Status) result).status());
        });
    return ended.stream().findFirst();
  }

  /** Returns a job's current status. May wait for the log. */
  public JobStatus status(Lookup.OfJob job) {
    return status(job, (partition, offset) -> {});
  }

  private JobStatus status(Lookup.OfJob job, ObjLongConsumer<Partition> located) {
    var lookup =
        new JobLookup(registry, finder, caller, job.topic(), JobId.parse(job.id()), located);
    return registry.topics().resting().holding(job.topic(), () -> lookup.status(job.group()));
  }

  /** Blocks until a job has ended or the timeout has passed. */
  JobStatus await(Lookup.OfJob job, Duration timeout) throws InterruptedException {
    long began = registry.services().nanos();
    Semaphore signals = new Semaphore(0);
    Runnable listener = signals::release;
    Watch watch = watch(job, listener);
    try {
      while (true) {
        Optional<JobStatus> ended = pollJob(watch);
        long left =
            Math.max(0, TimeUnit.NANOSECONDS.convert(timeout))
                - (registry.services().nanos() - began);
        if (ended.isPresent() || left <= 0) {
          return ended.orElseGet(() -> status(job));
        }
        // A closed broker signals nobody.
        if (!signals.tryAcquire(
            Math.min(left, TimeUnit.SECONDS.toNanos(1)), TimeUnit.NANOSECONDS)) {
          registry.refuseIfClosed();
        }
      }
    } finally {
      watch.release(listener);
    }
  }

  private Optional<LookupResult> resolve(
      Lookup lookup, Searched searched, ObjLongConsumer<Partition> located) {
    pause.run();
    try {
      return switch (lookup) {
        case Lookup.OfJob job ->
            Optional.of(new LookupResult.Status(job.id(), status(job, located)));
        case Lookup.OfKey key -> newest(key, searched);
      };
    } catch (BlipException.NotPermitted | BlipException.InvalidRequest e) {
      return Optional.of(new LookupResult.Refused(e));
    }
  }

  private Optional<LookupResult> newest(Lookup.OfKey wanted, Searched searched) {
    caller.checkSubscribe(TopicName.check(wanted.topic()));
    Predicate<Message> filter = MessageFilter.parse(wanted.filter());
    Predicate<Message> own = one -> StoredNames.matches(wanted.topic(), one) && filter.test(one);
    return Optional.ofNullable(registry.topics().findStoring(wanted.topic()))
        .flatMap(topic ->
            finder
                .withKey(topic, wanted.from(), wanted.key(), own, searched)
                .or(() ->
                    new KeySearch(registry, finder, topic, wanted.topic(), wanted.key())
                        .unsettledBeforeHistory(wanted.from())
                        .filter(found -> filter.test(found.message()))))
        .map(found ->
            new LookupResult.Found(
                wanted.topic(), found.partition().index(), found.offset(), found.message()));
  }
}
