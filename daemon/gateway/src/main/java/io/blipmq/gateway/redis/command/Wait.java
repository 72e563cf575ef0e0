package io.blipmq.gateway.redis.command;

import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command that may have to wait for messages, or for the journal to read them. On the
 * connection's event loop, except for {@link #wake}. It is not attempted for a client that has
 * gone, except to finish a transaction.
 */
public abstract class Wait {
  /** The timeout of a command that waits only for the journal. */
  public static final long NO_BLOCKING = -1;

  private volatile @Nullable Runnable waker;
  private @Nullable WaitMemory memory;
  private long reservedBytes;

  /**
   * Tries to answer. A refusal that it throws becomes the reply.
   *
   * @param expired whether the timeout has passed. It may still return null, while messages are on
   *     their way from the journal; it is then also attempted every 100 ms, and fails after 30 s
   * @return the reply, perhaps a pending one; null to go on waiting
   */
  public abstract @Nullable Reply attempt(boolean expired);

  /** Returns whether it takes new messages that the client must settle later. */
  public boolean takesJobs() {
    return false;
  }

  /** Returns whether an attempt could now put more messages in flight, which delays a shutdown. */
  public boolean startsJobs() {
    return false;
  }

  /** Releases what the wait holds. Called once: after its reply, a failure or a disconnect. */
  public abstract void ended();

  /**
   * Counts the memory for waiting on these keys until the command ends. Call it before registering
   * for them; only the first call counts.
   *
   * @throws io.blipmq.api.BlipException.QueueFull if the keys exceed the limit of subscriptions, or
   *     blocked commands have used up their share of memory
   */
  protected final void reserve(RedisContext context, List<Key> keys) {
    if (memory == null) {
      reservedBytes = context.waitMemory.reserve(keys);
      memory = context.waitMemory;
    }
  }

  /** For the connection: calls {@link #ended}, and releases what was reserved. */
  public final void end() {
    if (memory != null) {
      memory.release(reservedBytes);
    }
    ended();
  }

  /** Schedules another attempt, unless the wait has ended. Any thread, under any lock. */
  public final void wake() {
    Runnable current = waker;
    if (current != null) {
      current.run();
    }
  }

  /** Sets the action for {@link #wake}. The connection calls it before the first attempt. */
  public final void wakeWith(Runnable action) {
    waker = action;
  }
}
