package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adjacent appends of a connection to one topic, which go to the journal as one record. The event
 * loop fills the batch. The engine's answer posts it back there, where it completes the replies.
 */
final class AppendBatch extends Mailbox.Letter implements PublishListener {
  private static final int MAX_MESSAGES = 256;
  private static final int MAX_BYTES = 256 << 10;

  private record Part(int start, Client.Appended appended, PendingReply reply) {}

  private final BrokerTopic topic;
  private final Consumer<AppendBatch> post;
  private final Runnable answered;
  private final List<Message> messages = new ArrayList<>();
  private final List<Part> parts = new ArrayList<>();
  private long bytes;
  private long firstOffset;
  private long stampMillis;
  private @Nullable RedisError refusal;

  /**
   * Creates an empty batch.
   *
   * @param post schedules {@link #read} once the engine has answered
   * @param answered runs after the replies are complete
   */
  AppendBatch(BrokerTopic topic, Consumer<AppendBatch> post, Runnable answered) {
    this.topic = topic;
    this.post = post;
    this.answered = answered;
  }

  /**
   * Returns whether a push may join. A limited topic might refuse a batch but accept a part of it.
   */
  boolean takes(BrokerTopic next, boolean withinExec) {
    return topic.equals(next)
        && (withinExec
            || (messages.size() < MAX_MESSAGES
                && bytes < MAX_BYTES
                && topic.options().retention().isEmpty()
                && topic.options().capacity() == 0));
  }

  void add(List<Message> more, Client.Appended appended, PendingReply reply) {
    parts.add(new Part(messages.size(), appended, reply));
    for (Message message : more) {
      messages.add(message);
      bytes += message.size();
    }
  }

  void publish() {
    try {
      topic.publish(topic.partitions().getFirst(), Publication.of(messages), this);
    } catch (BlipException e) {
      refused(e.code(), String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void placed(long first, int count) {
    for (Part part : parts) {
      part.appended().placed(first + part.start());
    }
  }

  @Override
  public void stamped(long millis) {
    stampMillis = millis;
  }

  @Override
  public void confirmed(int partition, long first, int count, Durability durability) {
    firstOffset = first;
    post.accept(this);
  }

  @Override
  public void refused(ErrorCode code, String message) {
    refusal = RedisError.of(code, message);
    post.accept(this);
  }

  @Override
  protected void read() {
    for (Part part : parts) {
      part.reply().complete(refusal != null ? refusal : reply(part));
    }
    answered.run();
  }

  private Reply reply(Part part) {
    try {
      return part.appended().reply(firstOffset + part.start(), stampMillis);
    } catch (RedisError e) {
      return e;
    } catch (BlipException e) {
      return RedisError.of(e);
    }
  }
}
