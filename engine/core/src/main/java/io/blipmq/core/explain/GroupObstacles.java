package io.blipmq.core.explain;

import io.blipmq.api.Units;
import io.blipmq.core.delivery.Refusal;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.Progress;
import java.time.Duration;
import java.util.Optional;

/** Turns the engine's reason for delivering nothing, and a group's last attempts, into findings. */
record GroupObstacles(Subscription subscription, Progress progress) {
  private static final int MIN_FAILURES = 10;
  private static final double FAILING_SHARE = 0.9;

  /** Workers with a free slot ask again at once, so this much silence is unusual. */
  private static final Duration SILENCE = Duration.ofSeconds(10);

  /** Returns the main obstacle of a group with a backlog; empty if messages flow. */
  Optional<Finding> find() {
    Optional<Refusal> refusal = subscription.refusal();
    return silent(refusal)
        .or(this::failing)
        .or(() -> refusal.flatMap(this::refused))
        .or(() -> GroupCheck.mostlyRetrying(subscription, progress));
  }

  /** Returns the limit that holds back other jobs while some are running. */
  Optional<Finding> limit() {
    return subscription
        .refusal()
        .filter(found -> found == Refusal.RUNNING_LIMIT || found == Refusal.RATE_LIMIT)
        .filter(ignored -> progress.inFlight() > 0)
        .flatMap(this::refused);
  }

  private Optional<Finding> failing() {
    Progress.Recent recent = progress.recent();
    if (progress.lag() < 2
        || recent.failed() < Math.max(MIN_FAILURES, FAILING_SHARE * recent.attempts())) {
      return Optional.empty();
    }
    return finding(
        "group-failing",
        Severity.WARNING,
        "is failing",
        "%d of the last %d attempts have failed.".formatted(recent.failed(), recent.attempts()),
        "Find the error in a job's status or in the consumers' log. Pausing the group keeps"
            + " messages from using up their retries.");
  }

  /** A worker whose handlers ignore their timeout fails those jobs, and then asks for no more. */
  private Optional<Finding> silent(Optional<Refusal> refusal) {
    boolean ready = refusal.isEmpty() || refusal.get() == Refusal.JOURNAL;
    if (!ready
        || !progress.polled()
        || !progress.recent().lastFailed()
        || progress.alone().compareTo(SILENCE) < 0) {
      return Optional.empty();
    }
    return finding(
        "group-workers-silent",
        Severity.WARNING,
        "has stuck or stopped workers",
        "The last attempt failed, and no worker has asked for a message for %s."
            .formatted(Amounts.duration(progress.alone())),
        GroupCheck.HUNG_WORKERS);
  }

  private Optional<Finding> refused(Refusal refusal) {
    // With messages in flight, the next settlement makes room.
    Severity limit = progress.inFlight() == 0 ? Severity.WARNING : Severity.INFO;
    return switch (refusal) {
      case PAUSED -> Optional.of(GroupCheck.paused(subscription, progress));
      case RUNNING_LIMIT ->
          finding(
              "group-running-limit",
              Severity.INFO,
              "is at its limit of running jobs",
              "max_running is %d.".formatted(subscription.ownSettings().maxRunning().orElse(0)),
              "Raise max_running if more jobs may run at a time.");
      case RATE_LIMIT ->
          finding(
              "group-rate-limit",
              Severity.INFO,
              "is at its rate limit",
              "rate_limit is %d in %s."
                  .formatted(
                      subscription.ownSettings().rateLimit().orElse(0),
                      Units.text(subscription.ownSettings().ratePeriod())),
              "Raise rate_limit if jobs may start more often.");
      case TURN ->
          finding(
              "group-waiting-for-turn",
              Severity.INFO,
              "is waiting for its turn to catch up",
              "Subscribers that are behind in many topics catch up a few at a time.",
              "");
      case MEMORY ->
          finding(
              "group-out-of-memory",
              limit,
              "has used up its share of memory",
              "Its unsettled messages take %s, so it reads no further ones."
                  .formatted(Amounts.bytes(new SubscriptionReport(subscription).heldBytes())),
              "Settle or purge them, or raise memory_limit_bytes.");
      case KEY_LIMIT ->
          finding(
              "group-key-limit",
              limit,
              "is held up by busy keys",
              "So many wait behind earlier messages of their keys that other keys wait too.",
              "Fix or reject the first message of each busy key.");
      case SUSPECT, ISOLATED ->
          finding(
              "group-isolating",
              Severity.INFO,
              "is isolating a suspect message",
              "Workers died while they held it, so it runs alone on an idle worker.",
              "Add a worker if the other messages cannot wait.");
      case NO_CREDIT ->
          progress.polled()
              ? Optional.empty()
              : GroupCheck.mostlyRetrying(subscription, progress)
                  .filter(found -> found.severity() == Severity.WARNING)
                  .or(() -> Optional.of(GroupCheck.busy(subscription, progress)));
      case KEY_BUSY ->
          retrying()
              .or(() ->
                  finding(
                      "group-waiting-for-keys",
                      Severity.INFO,
                      "is waiting for busy keys",
                      "Messages with the same key go to one consumer at a time, in order.",
                      "More consumers help only if the messages have more different keys."));
      case BACKOFF -> retrying().or(this::postponed);
      case JOURNAL, EMPTY -> Optional.empty();
    };
  }

  private Optional<Finding> postponed() {
    return progress.inFlight() > 0
        ? Optional.empty()
        : finding(
            "group-postponed",
            Severity.INFO,
            "is waiting for postponed jobs",
            "Their workers have asked to retry them later.",
            "A job's status shows when it is due.");
  }

  private Optional<Finding> retrying() {
    return Optional.of(new SubscriptionReport(subscription).retries())
        .filter(retries -> retries.messages() > progress.inFlight())
        .map(retries -> GroupCheck.retrying(subscription, progress, retries));
  }

  private Optional<Finding> finding(
      String code, Severity severity, String title, String why, String advice) {
    return Optional.of(
        new Finding(
                code,
                severity,
                Names.of(subscription) + " " + title,
                GroupCheck.waiting(progress) + ". " + why,
                advice)
            .about(subscription.pattern(), subscription.name())
            .with(new Action.ExplainGroup(subscription.pattern(), subscription.name())));
  }
}
