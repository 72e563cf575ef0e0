package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Routing;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of one command's append on any thread, and completes the command's reply on
 * the connection's event loop.
 */
final class AppendReply extends Mailbox.Letter implements PublishListener {
  /** A list or a stream is the first partition of its topic. */
  static final Routing ROUTING = Routing.toPartition(0);

  private final Client.Appended appended;
  private final PendingReply reply;
  private final Consumer<AppendReply> post;
  private long firstOffset;
  private long stampMillis;
  private @Nullable RedisError refusal;

  /** {@code post} schedules {@link #read} once the engine has answered. */
  AppendReply(Client.Appended appended, PendingReply reply, Consumer<AppendReply> post) {
    this.appended = appended;
    this.reply = reply;
    this.post = post;
  }

  @Override
  public void placed(long first, int count) {
    appended.placed(first);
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
    reply.complete(answer());
  }

  private Reply answer() {
    try {
      return refusal != null ? appended.refused(refusal) : appended.reply(firstOffset, stampMillis);
    } catch (RedisError e) {
      return e;
    } catch (BlipException e) {
      return RedisError.of(e);
    }
  }
}
