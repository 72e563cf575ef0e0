package io.blipmq.core.explain;

import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Retries;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.Progress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Checks whether every group with a backlog makes progress. */
record GroupCheck(EngineView engine) implements Check {
  /** The grace period, which allows for consumers that restart or poll over HTTP only rarely. */
  static final Duration PATIENCE = Duration.ofMinutes(1);

  /** A message that has failed this often would be a dead letter under the default settings. */
  private static final int MANY_FAILURES = 4;

  static final String HUNG_WORKERS =
      "If the workers are running, their handlers hang: look for timeouts in their log, and"
          + " restart them.";

  @Override
  public String name() {
    return "groups";
  }

  @Override
  public void run(Consumer<Finding> found) {
    for (Subscription subscription : engine.subscriptions()) {
      recreated(subscription).ifPresent(found);
      Progress progress = new SubscriptionReport(subscription).progressWithoutExpired();
      if (progress.lag() == 0 || onlyKeepsMessages(subscription)) {
        continue;
      }
      if (subscription.isPaused()) {
        found.accept(paused(subscription, progress));
      } else if (progress.stuck().compareTo(Duration.ZERO) > 0) {
        found.accept(stuck(subscription, progress));
      } else if (isLeft(subscription, progress)) {
        found.accept(left(subscription, progress));
      } else {
        new GroupObstacles(subscription, progress)
            .find()
            .filter(finding -> finding.severity() == Severity.WARNING)
            .ifPresent(found);
      }
    }
  }

  /** Whether a group exists to keep dead letters, or the state of Celery's unfinished chords. */
  private static boolean onlyKeepsMessages(Subscription subscription) {
    return subscription.name().equals(DeadLetters.RESENDING)
        || (subscription.name().equals("open-chords")
            && subscription.pattern().startsWith("results/celery/"));
  }

  /**
   * Whether a group has been without consumers for too long. Never true for an MQTT session, whose
   * client may be offline.
   */
  private static boolean isLeft(Subscription subscription, Progress progress) {
    return isGroup(subscription) && progress.alone().compareTo(PATIENCE) >= 0;
  }

  private static boolean isGroup(Subscription subscription) {
    return subscription.named() && !subscription.pattern().isEmpty();
  }

  /** Reports for a day that a running consumer had to create its group again. */
  static Optional<Finding> recreated(Subscription subscription) {
    return subscription
        .sinceRecreated()
        .filter(since -> since.toDays() == 0)
        .map(since ->
            new Finding(
                    "group-recreated",
                    Severity.WARNING,
                    Names.of(subscription) + " had vanished, and was created again",
                    "A running consumer returned %s ago, and its group was missing. The group's position, settings and backlog are lost."
                        .formatted(Amounts.duration(since)),
                    "Unless the group was deleted on purpose, check that the broker has a journal,"
                        + " and that it was started with the right folder.")
                .about(subscription.pattern(), subscription.name()));
  }

  static Finding paused(Subscription subscription, Progress progress) {
    return new Finding(
            "group-paused",
            Severity.WARNING,
            Names.of(subscription) + " is paused",
            waiting(progress) + ", and nothing will be delivered until the group is resumed.",
            "Resume it when its consumers are ready.")
        .about(subscription.pattern(), subscription.name())
        .with(new Action.ResumeGroup(subscription.pattern(), subscription.name()));
  }

  static Finding stuck(Subscription subscription, Progress progress) {
    String since = Amounts.duration(progress.stuck());
    boolean gone = progress.consumers() == 0;
    String why =
        gone
            ? "A delivery has missed its ack deadline, nothing was acknowledged for %s, and no consumer is attached now."
                .formatted(since)
            : "Its consumers receive messages but have not acknowledged any for %s; %s in flight."
                .formatted(since, Plural.subject(progress.inFlight(), "message", "is", "are"));
    return new Finding(
            "group-stuck",
            Severity.ERROR,
            Names.of(subscription) + " is stuck",
            waiting(progress) + ". " + why,
            (gone ? "Start a worker if the last one has died. " : "")
                + "Check that the consumers acknowledge their messages, and restart any that"
                + " hang. If the work takes longer than the ack deadline, extend or raise the"
                + " deadline.")
        .about(subscription.pattern(), subscription.name())
        .with(new Action.ExplainGroup(subscription.pattern(), subscription.name()));
  }

  /** Returns a finding if the group is mainly waiting for retries. */
  static Optional<Finding> mostlyRetrying(Subscription subscription, Progress progress) {
    if (progress.lag() == progress.inFlight()) {
      return Optional.empty();
    }
    Retries retries = new SubscriptionReport(subscription).retries();
    // A group polled over HTTP has nothing in flight between requests, so use its lag instead.
    long others = progress.polled() ? progress.lag() - retries.messages() : progress.inFlight();
    if (retries.messages() <= others) {
      return Optional.empty();
    }
    return Optional.of(retrying(subscription, progress, retries));
  }

  static Finding retrying(Subscription subscription, Progress progress, Retries retries) {
    return new Finding(
            "group-retrying",
            retries.maxFailures() >= MANY_FAILURES ? Severity.WARNING : Severity.INFO,
            Names.of(subscription) + " is retrying failed messages",
            "%s. The group will retry %s, starting in %s, after %s."
                .formatted(
                    waiting(progress),
                    Amounts.count(retries.messages(), "message"),
                    Amounts.duration(retries.next()),
                    retries.maxFailures() == 1
                        ? "one failed attempt"
                        : "up to " + retries.maxFailures() + " failed attempts"),
            "List their keys and errors with blipmq jobs. Later messages with those keys wait."
                + " Messages that use up their retries become dead letters.")
        .about(subscription.pattern(), subscription.name())
        .with(new Action.ExplainGroup(subscription.pattern(), subscription.name()));
  }

  /** Explains why no consumer has credit. */
  static Finding busy(Subscription subscription, Progress progress) {
    if (progress.inFlight() == 0) {
      return notAsking(subscription, progress);
    }
    return new Finding(
        "group-busy",
        Severity.INFO,
        Names.of(subscription) + " is busy",
        "%s. Its consumers hold %s and will receive no more until they acknowledge some."
            .formatted(
                waiting(progress), Amounts.count(progress.inFlight(), "unacknowledged message")),
        "Add consumers if it does not catch up.");
  }

  private static Finding notAsking(Subscription subscription, Progress progress) {
    boolean problem = isGroup(subscription) && progress.unasked().compareTo(PATIENCE) >= 0;
    return new Finding(
            "group-not-asking",
            problem ? Severity.WARNING : Severity.INFO,
            Names.of(subscription) + " asks for no messages",
            "%s. Its consumers are connected, but hold none and have asked for none for %s."
                .formatted(waiting(progress), Amounts.duration(progress.unasked())),
            "Check that the program receives from its consumer or starts a listener, and that it"
                + " does not hang.")
        .about(subscription.pattern(), subscription.name())
        .with(new Action.ExplainGroup(subscription.pattern(), subscription.name()));
  }

  static Finding left(Subscription subscription, Progress progress) {
    if (onlyKeepsMessages(subscription)) {
      return new Finding(
          "group-keeps-messages",
          Severity.INFO,
          Names.of(subscription) + " needs no consumer",
          "It keeps %s from being evicted.".formatted(Amounts.count(progress.lag(), "message")),
          "Do not consume from it or delete it.");
    }
    Finding finding =
        new Finding(
                "group-without-consumers",
                Severity.WARNING,
                Names.of(subscription) + " has no consumer",
                "%s, and no consumer has been connected for %s."
                    .formatted(waiting(progress), Amounts.duration(progress.alone())),
                "Start its consumers, or find out why they cannot connect; the messages will"
                    + " wait. Delete the group only if it is no longer needed."
                    + (progress.polled() && progress.recent().lastFailed()
                        ? " " + HUNG_WORKERS
                        : ""))
            .about(subscription.pattern(), subscription.name());
    // An MQTT session has no topic that a command could name.
    return subscription.pattern().isEmpty()
        ? finding
        : finding.with(
            new Action.ReadMessages(subscription.pattern()),
            new Action.DeleteGroup(subscription.pattern(), subscription.name()));
  }

  static String waiting(Progress progress) {
    return Plural.subject(progress.lag(), "message", "is", "are") + " waiting";
  }
}
