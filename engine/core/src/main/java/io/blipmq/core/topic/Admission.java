package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The checks that a publication passes before any topic stores it. Stateless. */
final class Admission {
  private Admission() {}

  /** Refuses a publication that has a message above the size limit; returns true if it did. */
  static boolean refuseTooLarge(
      SizeLimit limit, Publication publication, PublishListener listener) {
    List<Message> messages = publication.messages();
    for (int i = 0; i < messages.size(); i++) {
      if (!limit.allows(messages.get(i))) {
        listener.refused(ErrorCode.TOO_LARGE, limit.refusal(messages.get(i)));
        return true;
      }
    }
    return false;
  }

  /** Publishes an admitted publication whose message asks to be retained. */
  static void markRetained(Partition partition, Publication publication, PublishListener listener) {
    Publication marked;
    try {
      marked = publication.retained();
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
      return;
    }
    partition.topic().deduplicate(partition, marked, listener);
  }

  /**
   * Retains a message and stores it. This follows deduplication, because a crash could keep a
   * duplicate's value and lose the record that undoes it.
   */
  static void retain(
      TopicRules rules, Partition partition, Publication publication, PublishListener listener) {
    BrokerTopic topic = partition.topic();
    Message value = publication.messages().getFirst();
    PublishListener undoing;
    try {
      undoing = rules.retainer().retain(topic.nameOf(value), value, listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
      return;
    }
    topic.store(partition, publication.withRetains(false), undoing);
  }

  /** Like {@link #retain}, for several values: all of them without waiting, or none. */
  static boolean tryRetain(
      TopicRules rules, Partition partition, Publication publication, Listeners listeners) {
    // Undoing costs a record for each value, so a full topic or journal must not get that far.
    long cost = publication.memoryBytes();
    if (!partition.locked(() -> partition.appender().hasRoomFor(publication, cost))) {
      return false;
    }
    List<Message> values = publication.messages();
    var undoing = new TopicRules.Retaining[values.size()];
    int retained = 0;
    boolean stored = false;
    try {
      for (; retained < undoing.length; retained++) {
        Message value = values.get(retained);
        String name = partition.topic().nameOf(value);
        undoing[retained] = rules.retainer().retain(name, value, listeners.get(retained));
      }
    } catch (BlipException _) {
      // The value gets this refusal again when it is published alone.
    }
    if (retained == undoing.length) {
      stored =
          partition.appender().tryPublish(publication.withRetains(false), listeners.with(undoing));
    }
    while (!stored && retained > 0) {
      undoing[--retained].undo();
    }
    return stored;
  }

  /** Returns the listener to publish with; null if the publication is refused or is a duplicate. */
  static @Nullable PublishListener admit(
      TopicRules rules, Publication publication, PublishListener listener) {
    List<Message> messages = publication.messages();
    for (int i = 0; i < messages.size(); i++) {
      if (messages.get(i).referenceOrNull() != null
          && rules.services().journaled()
          && messages.get(i).qos() == QoS.AT_LEAST_ONCE) {
        listener.refused(
            ErrorCode.INVALID_REQUEST,
            "the message holds an object (Codec.reference()), which a journal cannot"
                + " store; publish it at QoS 0, or with a codec that produces bytes");
        return null;
      }
    }
    if (rules.shuttingDown().getAsBoolean()) {
      listener.refused(ErrorCode.SHUTTING_DOWN, "the broker is shutting down; connect again later");
      return null;
    }
    return rules.producers().admit(publication, listener);
  }
}
