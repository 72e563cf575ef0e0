package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.MessageStatus;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Says what has become of one message, for each group by itself. */
record MessageExplainer(EngineView engine, Partition partition, long offset) {

  /** What these subscriptions have done with it. */
  List<Finding> explain(List<Subscription> subscriptions) {
    BrokerTopic topic = partition.topic();
    if (offset >= partition.visible()) {
      return List.of(notYet(topic));
    }
    Optional<Message> message =
        StoredMessage.find(partition, offset, engine.services().journaled());
    if (message.isEmpty() && partition.isInMemory(offset)) {
      return List.of(
          finding(
                  "message-never-existed",
                  "No message has this offset",
                  "The journal refused the message that was to get it, and its publisher got an"
                      + " error.",
                  "")
              .about(topic.name()));
    }
    List<Finding> found = new ArrayList<>();
    for (Subscription subscription : subscriptions) {
      subscription
          .status(partition, offset, message.orElse(null))
          .ifPresent(status -> found.add(explain(subscription, status)));
    }
    if (found.isEmpty()) {
      found.add(unread(topic, message.isPresent()));
    }
    return found;
  }

  private Finding notYet(BrokerTopic topic) {
    long delayed = topic.delayed();
    return finding(
            "message-not-published",
            "There is no such message yet",
            "The next message of partition %d gets offset %d.%s"
                .formatted(
                    partition.index(),
                    partition.visible(),
                    delayed == 0
                        ? ""
                        : " %s of this topic become visible later, and get an offset then."
                            .formatted(Amounts.count(delayed, "delayed message"))),
            "")
        .about(topic.name());
  }

  private static Finding unread(BrokerTopic topic, boolean there) {
    return finding(
            "message-without-group",
            "Nobody subscribes to " + topic.name(),
            there
                ? "The message is kept for groups that come later."
                : "The message was kept for a while, and is gone.",
            there ? "Subscribe from earliest to get it." : "")
        .about(topic.name());
  }

  private Finding explain(Subscription subscription, MessageStatus status) {
    String who = Names.of(subscription);
    Finding finding =
        switch (status) {
          case MessageStatus.InFlight one ->
              finding(
                  "message-in-flight",
                  who + " has it and has not acknowledged it",
                  "%s got it %s ago; %s delivery.%s"
                      .formatted(
                          Names.consumer(one.consumer()),
                          Amounts.duration(one.since()),
                          Amounts.ordinal(one.attempt()),
                          Names.isForever(one.left())
                              ? ""
                              : " It is taken back in %s.".formatted(Amounts.duration(one.left()))),
                  "Look at what the consumer does with it.");
          case MessageStatus.Waiting one ->
              finding(
                  "message-waits-for-retry",
                  who + " gets it again soon",
                  "It was delivered %s and came back; the next delivery is in %s."
                      .formatted(times(one.attempts()), Amounts.duration(one.left())),
                  "Look at why the consumer fails.");
          case MessageStatus.BehindKey one ->
              finding(
                  "message-behind-its-key",
                  who + " gets it after an earlier message of its key",
                  "Messages with the key %s are delivered in order, and %s."
                      .formatted(
                          one.key(),
                          one.consumer().isEmpty()
                              ? "offset " + one.offset() + " waits to be delivered again"
                              : one.consumer() + " has not acknowledged offset " + one.offset()),
                  "Look at what the consumer does with offset " + one.offset() + ".");
          case MessageStatus.GivenUp one ->
              finding(
                  "message-given-up",
                  who + " has given up on it",
                  "It was delivered %s. Its dead-letter topic has not taken it yet."
                      .formatted(times(one.attempts())),
                  "");
          case MessageStatus.Ready one ->
              waits(subscription, "It is the next one to be delivered.");
          case MessageStatus.Unread one ->
              waits(
                  subscription,
                  "%s before it."
                      .formatted(
                          Amounts.count(one.before(), "message")
                              + (one.before() == 1 ? " is" : " are")));
          case MessageStatus.Acknowledged ignored ->
              finding(
                  "message-delivered",
                  who + " is done with it",
                  "It was delivered, and acknowledged where that is asked for.",
                  "");
          case MessageStatus.Passed(MessageStatus.Reason reason) -> passed(subscription, reason);
        };
    return finding.about(partition.topic().name(), subscription.name());
  }

  /** Nobody has it: what the whole group waits for holds it up, too. */
  private Finding waits(Subscription subscription, String where) {
    Finding cause = new GroupExplainer(subscription).cause();
    return finding(
        "message-waits",
        Names.of(subscription) + " has still to get it",
        where + " " + cause.why(),
        cause.remedy());
  }

  private Finding passed(Subscription subscription, MessageStatus.Reason reason) {
    String who = Names.of(subscription);
    return switch (reason) {
      case EXPIRED ->
          finding(
              "message-expired",
              who + " did not get it: it expired",
              "Its time to live was over before it was acknowledged.",
              "Make consumers faster, or give messages a longer TTL.");
      case CAPACITY ->
          finding(
              "message-dropped",
              who + " did not get it: it was too far behind",
              "It was behind by its capacity, and its overflow policy drops messages then.",
              "Make consumers faster, raise the capacity, or choose the overflow policy block.");
      case RETENTION ->
          finding(
              "message-evicted",
              who + " did not get it: the topic no longer keeps it",
              "The topic's retention let go of it before the group had read it.",
              "Make consumers faster, or raise the topic's retention.");
      case MEMORY ->
          finding(
              "message-evicted",
              who + " did not get it: it has left memory",
              "It was kept in memory only, and that was needed for others.",
              "Publish with QoS 1 to a broker with a journal what must not be missed.");
      case DAMAGE ->
          finding(
              "message-lost",
              who + " did not get it: the journal could not read it",
              "A part of the journal is damaged.",
              "Restore it from a backup if you need it.");
      case REJECTED, RETRIES -> deadLetter(subscription, reason);
      case FILTERED ->
          finding(
              "message-filtered",
              who + " does not get it: it is not meant for it",
              "It does not match the filter of the subscription, or was sent again for another"
                  + " group alone.",
              "");
      case BEFORE_START ->
          finding(
              "message-before-group",
              who + " began behind it",
              "It was published before the group, which does not start that early.",
              "Move the group back if it should have the message.");
      case SKIPPED ->
          finding(
              "message-skipped",
              who + " was moved behind it",
              "Somebody has moved the group, and this message lies before its new position.",
              "Move the group back if it should have the message.");
      case FORGOTTEN ->
          finding(
              "message-settled",
              who + " is done with it",
              "It was acknowledged or passed over before a restart, or too long ago to say which.",
              "");
    };
  }

  private Finding deadLetter(Subscription subscription, MessageStatus.Reason reason) {
    String topic = partition.topic().name();
    String group = DeadLetters.owner(subscription);
    boolean kept = subscription.keepsDeadLetters();
    Optional<DeadLetterCauses.Cause> cause = cause(DeadLetters.topic(topic, group));
    Finding finding =
        finding(
            "message-dead-letter",
            Names.of(subscription) + " has given up on it",
            (reason == MessageStatus.Reason.REJECTED
                    ? "A consumer has rejected it. "
                    : "It was delivered as often as it may be, and never acknowledged. "
                        + cause.map(one -> "The last attempt " + one.text + ". ").orElse(""))
                + (kept
                    ? "It is in " + DeadLetters.topic(topic, group) + "."
                    : "It is gone, because this broker keeps no dead letters."),
            kept ? "Fix the cause, then resend it." : "");
    return kept ? finding.with(new Action.ResendDeadLetters(topic, group)) : finding;
  }

  private Optional<DeadLetterCauses.Cause> cause(String letters) {
    try {
      Partition stored = engine.topic().apply(letters).partitions().getFirst();
      return DeadLetterCauses.ofMessage(stored, partition.index(), offset);
    } catch (BlipException.TopicNotFound e) {
      return Optional.empty();
    }
  }

  private static String times(int attempts) {
    return attempts == 1 ? "once" : Amounts.count(attempts, "time");
  }

  private static Finding finding(String code, String title, String why, String remedy) {
    return new Finding(code, Severity.INFO, title, why, remedy);
  }

  /** The partition of a topic, checked. */
  static Partition partition(BrokerTopic topic, int index) {
    if (index >= topic.partitions().size()) {
      throw new BlipException.InvalidRequest(
          "topic %s has no partition %d; use 0 to %d"
              .formatted(topic.name(), index, topic.partitions().size() - 1));
    }
    return topic.partitions().get(index);
  }
}
