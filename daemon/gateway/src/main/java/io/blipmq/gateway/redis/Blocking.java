package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.keyspace.WrongType;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Drives the one {@link Wait} that a connection has at a time. On its event loop. */
final class Blocking extends Mailbox.Letter {
  private static final long RETRY_MILLIS = 100;
  private static final int MAX_RETRIES = 300;

  private final RedisConnection connection;
  private final Runnable waker;
  private @Nullable Wait wait;
  private @Nullable PendingReply reply;
  private @Nullable Future<?> timer;
  private boolean expired;
  private boolean blocks;
  private boolean deferred;
  private boolean withheld;
  private boolean counted;
  private int retries;

  Blocking(RedisConnection connection) {
    this.connection = connection;
    this.waker = () -> connection.mailbox().postOnce(this);
  }

  /** Returns whether the command waits for a new message, which may never come. */
  boolean isBlocked() {
    return wait != null && !expired;
  }

  Reply begin(Wait begun, long timeoutMillis) {
    wait = begun;
    expired = timeoutMillis == Wait.NO_BLOCKING;
    blocks = !expired;
    withheld = false;
    retries = 0;
    begun.wakeWith(waker);
    // A shutdown waits for running jobs, so a new one is handed out as late as the command allows.
    deferred = connection.services().goingDown().get() && begun.takesJobs();
    Reply result = attempt(begun);
    if (result != null) {
      end();
      return result;
    }
    if (!expired) {
      counted = true;
      connection.table().blockedClients.incrementAndGet();
    }
    if (timeoutMillis != 0) {
      schedule(begun, expired ? RETRY_MILLIS : timeoutMillis);
    }
    PendingReply pending = new PendingReply(() -> {});
    reply = pending;
    return pending;
  }

  private void schedule(Wait timed, long millis) {
    Runnable task =
        () -> {
          if (timed.equals(wait)) {
            retries += expired ? 1 : 0;
            expired = true;
            schedule(timed, RETRY_MILLIS);
            waker.run();
          }
        };
    timer = connection.executor().schedule(task, millis, TimeUnit.MILLISECONDS);
  }

  @Override
  protected void read() {
    PendingReply pending = reply;
    Reply result = wait == null || connection.isAbandoned() ? null : attempt(wait);
    if (result != null && pending != null) {
      end();
      pending.complete(result);
      connection.goOn();
    }
  }

  private @Nullable Reply attempt(Wait current) {
    if (deferred && !expired) {
      return null;
    }
    if (!withheld && blocks && withholdsJobs() && current.startsJobs()) {
      // It gives up its place in line, where it would hold up the pops behind it.
      withheld = true;
      current.end();
    }
    if (withheld) {
      return expired ? Reply.NULL_ARRAY : null;
    }
    try {
      Reply result = current.attempt(expired);
      return result != null || retries < MAX_RETRIES
          ? result
          : RedisError.of(
              ErrorCode.TIMEOUT,
              "the next message could not be read in 30 s: the journal is slow, or too many"
                  + " messages are unacknowledged; see blipmq explain");
    } catch (RedisError | BlipException | WrongType e) {
      return RedisError.of(e);
    }
  }

  /** Returns whether new jobs wait for the next start. Without a journal, they would be lost. */
  private boolean withholdsJobs() {
    return connection.table().drainOnStop
        && connection.services().goingDown().get()
        && connection.services().broker().journaled();
  }

  /** Ends the wait, if there is one. */
  void end() {
    Wait ended = wait;
    wait = null;
    reply = null;
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
    if (ended != null && !withheld) {
      ended.end();
    }
    if (counted) {
      counted = false;
      connection.table().blockedClients.decrementAndGet();
    }
  }
}
