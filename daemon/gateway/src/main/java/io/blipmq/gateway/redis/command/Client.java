package io.blipmq.gateway.redis.command;

import io.blipmq.api.Message;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.keyspace.Publisher;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The connection that a command runs for. On its event loop. */
// style: the single view that commands have of their connection
public interface Client extends Publisher {
  /** Returns the key of that name in the selected database. */
  Key key(byte[] name);

  /** Returns the client's permissions. */
  Access access();

  /** Returns the client as the engine's entrance sees it. Any thread may use the result. */
  Caller caller();

  /** Like {@link #topicToPublish}, for a key. */
  default BrokerTopic published(Key key) {
    return topicToPublish(key.topic());
  }

  @Override
  default void checkPublish(String topic) {
    access().publish(topic);
  }

  /**
   * Publishes QoS 1 messages as a unit, in the topic's first partition. Adjacent calls for one
   * topic share an append. A refusal becomes the reply.
   */
  Reply append(BrokerTopic topic, List<Message> messages, Appended appended);

  /** Returns a reply that any thread can complete later. */
  PendingReply pending();

  /**
   * Attempts a wait now, and again whenever it is woken, until it has a reply. Within a transaction
   * it has expired from the start.
   *
   * @param timeoutMillis 0 for no limit, {@link Wait#NO_BLOCKING} to expire at once
   */
  Reply block(Wait wait, long timeoutMillis);

  /** Tells a listener whether the reply has reached the socket. Not for pipelined commands. */
  void afterWritten(Written listener);

  /**
   * Within a transaction, returns the next command that names a key, unless a push or SELECT comes
   * first. Otherwise returns null.
   */
  default @Nullable Arguments nextInTransaction(Key key) {
    return null;
  }

  /** Sets the reply of a command from {@link #nextInTransaction}; the caller does its work. */
  default void answerEarly(Arguments command, Reply reply) {}

  /**
   * Returns how many copies of a command that is starting have arrived directly behind it. It may
   * count fewer, and counts none within a transaction or for a pipelined command.
   */
  default int repeats(Arguments command) {
    return 0;
  }

  /** Discards some of the {@link #repeats}, because the command's reply answers them too. */
  default void skipRepeats(int count) {}

  /** Runs tasks on the connection's event loop, also after its end. Any thread may use it. */
  Executor loop();

  /** Makes the reply to an append. On the event loop. */
  @FunctionalInterface
  interface Appended {
    /** Returns the reply to a confirmation. The timestamp is 0 unless the topic stamps messages. */
    Reply reply(long firstOffset, long stampMillis);

    /** Called under the engine's lock once the messages have offsets, before they are visible. */
    default void placed(long firstOffset) {}

    /** Returns the reply to an append that was refused. */
    default Reply refused(RedisError error) {
      return error;
    }
  }

  /** Is told whether a reply was written. Called once, on the event loop. */
  @FunctionalInterface
  interface Written {
    /** Reports the outcome; false means that the connection ended first. */
    void done(boolean written);

    /** Merges the next listener into this one if possible, and returns whether it did. */
    default boolean absorb(Written next) {
      return false;
    }
  }
}
