package io.blipmq.gateway.redis.command;

import io.blipmq.core.access.Completion;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import io.blipmq.gateway.redis.resp.RespWriter;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A reply that is not known yet; later replies wait behind it. Any thread. */
public final class PendingReply implements Reply {
  private final Runnable completed;
  private volatile @Nullable Reply result;
  private UnaryOperator<Reply> mapping = UnaryOperator.identity();

  /** Commands get one from {@link Client#pending}. */
  public PendingReply(Runnable completed) {
    this.completed = completed;
  }

  /**
   * Sets the reply; a later call replaces it if it has not been written. It may itself be a pending
   * reply.
   */
  public void complete(Reply reply) {
    result = reply;
    completed.run();
  }

  /** Returns a listener that sets this reply, or the error, once the journal has answered. */
  public Completion whenRecorded(Reply reply) {
    return failure -> complete(failure == null ? reply : RedisError.of(failure));
  }

  /** Returns the final value of a reply, or null while it is pending. */
  public static @Nullable Reply outcome(Reply reply) {
    if (!(reply instanceof PendingReply pending)) {
      return reply;
    }
    Reply result = pending.result;
    Reply outcome = result == null ? null : outcome(result);
    return outcome == null ? null : pending.mapping.apply(outcome);
  }

  /** Returns a reply whose outcome is a function of another's. On the connection's event loop. */
  public static Reply map(Reply reply, UnaryOperator<Reply> mapping) {
    PendingReply mapped = new PendingReply(() -> {});
    mapped.mapping = mapping;
    mapped.result = reply;
    return mapped;
  }

  @Override
  public void write(RespWriter out) {
    Objects.requireNonNull(outcome(this)).write(out);
  }
}
