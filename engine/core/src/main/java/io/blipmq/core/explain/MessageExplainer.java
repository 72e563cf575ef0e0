package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LightTopic;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Explains what happened to one message, for each group separately. */
record MessageExplainer(
    EngineView engine,
    MessageFinder finder,
    String name,
    Partition partition,
    long offset,
    boolean showsKeys) {
  private static final String REJECTED = "A consumer rejected it. ";
  private static final String OUT_OF_ATTEMPTS =
      "It used up its delivery attempts without being acknowledged. ";

  /** Returns a finding for each of these subscriptions. */
  List<Finding> explain(List<Subscription> subscriptions) {
    BrokerTopic topic = partition.topic();
    if (offset >= partition.visible()) {
      return List.of(notYet(topic));
    }
    Optional<Message> message =
        LogReads.await(engine.services().reads().message(partition, offset));
    if (message.isEmpty() && partition.isInMemory(offset)) {
      return List.of(
          finding(
                  "message-never-existed",
                  "No message has this offset",
                  "The journal refused the message that would have had this offset, and its"
                      + " publisher received an error.",
                  "")
              .about(topic.name()));
    }
    if (topic.isPattern()
        && !name.equals(topic.name())
        && message.filter(one -> StoredNames.matches(name, one)).isEmpty()) {
      return List.of(
          finding(
                  "message-never-existed",
                  "No message of " + name + " has this offset",
                  "The offsets belong to topic %s. This one has another name, or is no longer stored."
                      .formatted(topic.name()),
                  "")
              .about(topic.name()));
    }
    String own = message.map(topic::nameOf).orElse(name);
    var named = new MessageExplainer(engine, finder, own, partition, offset, showsKeys);
    List<Finding> found = new ArrayList<>();
    for (Subscription subscription : subscriptions) {
      new SubscriptionReport(subscription)
          .status(partition, offset, message.orElse(null))
          .filter(_ -> !topic.isPattern() || subscription.positions().position(partition, own) >= 0)
          .ifPresent(status -> found.add(named.explain(subscription, status)));
    }
    if (found.isEmpty()) {
      found.add(unread(topic, message.isPresent()));
    }
    return List.copyOf(found);
  }

  private Finding notYet(BrokerTopic topic) {
    long delayed = topic.delayed();
    return finding(
            "message-not-published",
            "There is no such message yet",
            "The next message in partition %d will get offset %d.%s"
                .formatted(
                    partition.index(),
                    partition.visible(),
                    delayed == 0
                        ? ""
                        : " %s in this topic will get an offset on becoming due."
                            .formatted(Amounts.count(delayed, "delayed message"))),
            "")
        .about(topic.name());
  }

  private static Finding unread(BrokerTopic topic, boolean there) {
    return finding(
            "message-without-group",
            topic.name() + " has no subscribers",
            there ? "The message is kept for future groups." : "The message is no longer stored.",
            there ? "Subscribe from earliest to receive it." : "")
        .about(topic.name());
  }

  private Finding explain(Subscription subscription, MessageStatus status) {
    String who = Names.of(subscription);
    Finding finding =
        switch (status) {
          case MessageStatus.InFlight one ->
              finding(
                  "message-in-flight",
                  who + " has received it but not acknowledged it",
                  "%s received it %s ago; %s delivery.%s"
                      .formatted(
                          Names.consumer(one.consumer()),
                          Amounts.duration(one.since()),
                          Amounts.ordinal(one.attempt()),
                          Names.isForever(one.left())
                              ? ""
                              : " Its ack deadline expires in %s."
                                  .formatted(Amounts.duration(one.left()))),
                  "Check what the consumer is doing with it.");
          case MessageStatus.Waiting one ->
              finding(
                  "message-waits-for-retry",
                  who + " will retry it",
                  "It was delivered %s without success; the next delivery is in %s."
                      .formatted(times(one.attempts()), Amounts.duration(one.left())),
                  "Its status has the last error, unless its worker has only postponed it.");
          case MessageStatus.BehindKey one ->
              finding(
                  "message-behind-its-key",
                  who + " is waiting for an earlier message with the same key",
                  "Messages with %s are delivered in order, and %s."
                      .formatted(
                          showsKeys ? "the key " + one.key() : "the same key",
                          one.consumer().isEmpty()
                              ? "offset " + one.offset() + " is waiting to be redelivered"
                              : one.consumer()
                                  + (Names.isPlural(one.consumer()) ? " have" : " has")
                                  + " not acknowledged offset "
                                  + one.offset()),
                  one.consumer().isEmpty()
                      ? "Look up the last error of offset " + one.offset() + ", or cancel that job."
                      : "Check what the consumer is doing with offset " + one.offset() + ".");
          case MessageStatus.GivenUp one ->
              finding(
                  "message-given-up",
                  who + " has given up on it",
                  "It was delivered %s. The dead-letter topic has not accepted it yet."
                      .formatted(times(one.attempts())),
                  "");
          case MessageStatus.Ready one ->
              waits(subscription, one.failed(), "It is the next one to be delivered.");
          case MessageStatus.Unread one ->
              waits(
                  subscription,
                  false,
                  Plural.subject(one.before(), "message", "is", "are") + " ahead of it.");
          case MessageStatus.Acknowledged ignored ->
              finding(
                  "message-delivered",
                  who + " is done with it",
                  "It was delivered, and acknowledged if the subscription requires that.",
                  "");
          case MessageStatus.Passed(Outcome reason) -> passed(subscription, reason);
        };
    return finding.about(partition.topic().name(), subscription.name());
  }

  /** Explains a waiting message with whatever holds up its group. */
  private Finding waits(Subscription subscription, boolean failed, String where) {
    Finding cause = new GroupExplainer(engine, subscription).cause();
    return finding(
        "message-waits",
        Names.of(subscription)
            + (failed ? " will get it again after a failed attempt" : " has not received it yet"),
        where + " " + cause.why(),
        cause.remedy());
  }

  private Finding passed(Subscription subscription, Outcome reason) {
    String who = Names.of(subscription);
    return switch (reason) {
      case EXPIRED ->
          finding(
              "message-expired",
              who + " did not get it: it expired",
              "Its time to live ran out before it was acknowledged.",
              "Speed up the consumers, or give messages a longer TTL.");
      case CAPACITY ->
          finding(
              "message-dropped",
              who + " did not get it: the backlog was full",
              "The backlog had reached its capacity, and the overflow policy dropped the message.",
              "Speed up the consumers, raise the capacity, or set the overflow policy to block.");
      case RETENTION ->
          finding(
              "message-evicted",
              who + " did not get it: the topic no longer keeps it",
              "The topic's retention limit removed it before the group read it.",
              "Speed up the consumers, or raise the topic's retention.");
      case MEMORY ->
          finding(
              "message-evicted",
              who + " did not get it: it was evicted from memory",
              "It was stored only in memory, and the memory was needed for other messages.",
              "Publish messages that must not be missed with QoS 1, to a broker with a journal.");
      case DAMAGE ->
          finding(
              "message-lost",
              who + " did not get it: the journal could not read it",
              "Part of the journal is damaged.",
              "Restore it from a backup if you need it.");
      case REJECTED, RETRIES -> deadLetter(subscription, reason);
      case FILTERED ->
          finding(
              "message-filtered",
              who + " will not get it: it is not an intended recipient",
              "The message does not match the subscription's filter, or was resent to"
                  + " another group only.",
              "");
      case BEFORE_START ->
          mayHaveHadLight(subscription)
              ? forgotten(subscription)
              : finding(
                  "message-before-group",
                  who + " started after it",
                  "It was published before the group's starting position.",
                  "Move the group back if it needs the message.");
      case SKIPPED ->
          finding(
              "message-skipped",
              who + " was moved past it",
              "The group was moved to a position after this message.",
              "Move the group back if it needs the message.");
      case CANCELED ->
          finding(
              "message-settled",
              who + " will not get it: it was canceled",
              "A client canceled the job.",
              "");
      case PURGED, DISCARDED ->
          finding(
              "message-settled",
              who + " will not get it: it was deleted",
              reason == Outcome.PURGED ? "Its topic was purged." : "A client removed it.",
              "");
      case ACKNOWLEDGED, UNRECORDED, FORGOTTEN -> forgotten(subscription);
    };
  }

  /**
   * Tails do not count what they deliver of a light topic, so their readers seem to start later.
   */
  private boolean mayHaveHadLight(Subscription subscription) {
    LightTopic light = partition.topic().light();
    return light != null && subscription.sharesTails() && offset < light.endOffset();
  }

  /** Explains a settled message whose outcome the group has forgotten; checks for a dead letter. */
  private Finding forgotten(Subscription subscription) {
    boolean hasAllLetters =
        subscription.keepsDeadLetters()
            && letters(subscription).filter(letters -> letters.first() > 0).isEmpty();
    return letter(subscription)
        .map(letter -> deadLetter(subscription, letter))
        .orElseGet(() ->
            finding(
                "message-settled",
                Names.of(subscription) + " is done with it",
                "It was %s. The broker has no record of which."
                    .formatted(
                        hasAllLetters
                            ? "acknowledged or skipped"
                            : "acknowledged, skipped or given up on"),
                ""));
  }

  private Optional<Partition> letters(Subscription subscription) {
    return engine
        .deadLetters()
        .topics()
        .storing(name, DeadLetters.owner(subscription))
        .map(letters -> engine.topic().apply(letters.name()).partitions().getFirst());
  }

  private Optional<MessageFinder.Found> letter(Subscription subscription) {
    return letters(subscription)
        .flatMap(letters ->
            finder.deadLetter(letters, DeadLetters.owner(subscription), name, partition, offset));
  }

  private String lettersTopic(Subscription subscription) {
    return DeadLetters.topic(name, DeadLetters.owner(subscription));
  }

  private Finding deadLetter(Subscription subscription, Outcome reason) {
    String cause = reason == Outcome.REJECTED ? REJECTED : OUT_OF_ATTEMPTS;
    if (!subscription.keepsDeadLetters()) {
      return givenUp(
          subscription,
          cause + "It was discarded, because this broker does not keep dead letters.",
          "");
    }
    return letter(subscription)
        .map(letter -> deadLetter(subscription, letter))
        .orElseGet(() -> givenUp(subscription, cause + "Its dead letter is no longer stored.", ""));
  }

  private Finding deadLetter(Subscription subscription, MessageFinder.Found letter) {
    DeadLetterCauses.Cause last = DeadLetterCauses.Cause.of(letter.message().headers());
    String cause =
        last == DeadLetterCauses.Cause.REJECTED
            ? REJECTED
            : OUT_OF_ATTEMPTS + "The last attempt " + last.text + ". ";
    if (engine.deadLetters().count(letter.partition(), letter.offset(), letter.offset() + 1) == 0) {
      return givenUp(
          subscription,
          cause + "Its dead letter has been resent with a new offset, or discarded.",
          "");
    }
    return givenUp(
            subscription,
            cause
                + "It is in %s. Its dead letter is 0:%d."
                    .formatted(lettersTopic(subscription), letter.offset()),
            "Fix the cause, then resend it.")
        .with(new Action.ResendDeadLetter(name, DeadLetters.owner(subscription), letter.offset()));
  }

  private static Finding givenUp(Subscription subscription, String why, String remedy) {
    return finding(
        "message-dead-letter", Names.of(subscription) + " has given up on it", why, remedy);
  }

  private static String times(int attempts) {
    return attempts == 1 ? "once" : Amounts.count(attempts, "time");
  }

  private static Finding finding(String code, String title, String why, String remedy) {
    return new Finding(code, Severity.INFO, title, why, remedy);
  }

  /** Returns a topic's partition; throws if it does not exist. */
  static Partition partition(BrokerTopic topic, int index) {
    if (index >= topic.partitions().size()) {
      throw new BlipException.InvalidRequest(
          "topic %s has no partition %d; use 0 to %d"
              .formatted(topic.name(), index, topic.partitions().size() - 1));
    }
    return topic.partitions().get(index);
  }
}
