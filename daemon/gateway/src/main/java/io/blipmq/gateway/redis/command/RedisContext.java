package io.blipmq.gateway.redis.command;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.core.keyspace.WrongType;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** What the commands for keys share. One for each gateway; any thread. */
public final class RedisContext {
  private static final Logger LOG = Logger.of(RedisContext.class);

  private static final int MAX_SLOW_COMMANDS = 2;
  private static final long MAX_REPLY_BYTES = 64 << 20;

  final WaitMemory waitMemory;

  private final GatewayServices services;
  private final Keyspace keys;
  private final Semaphore slowCommands = new Semaphore(MAX_SLOW_COMMANDS, true);

  public RedisContext(GatewayServices services, Keyspace keys) {
    this.services = services;
    this.keys = keys;
    this.waitMemory = new WaitMemory(services);
  }

  public GatewayServices services() {
    return services;
  }

  public Keyspace keys() {
    return keys;
  }

  /** Returns the broker's time, in milliseconds since 1970. */
  public long nowMillis() {
    return services.broker().environment().wall().millis();
  }

  /** Returns the memory limit for the messages of one reply. */
  public long maxReplyBytes() {
    return Math.min(MAX_REPLY_BYTES, services.limits().bufferBytes() / 4);
  }

  /**
   * Makes a reply on a thread that may wait for the journal. Few run at a time, which bounds their
   * memory. A refusal that the work throws becomes the reply.
   */
  public Reply offload(Client client, Supplier<Reply> work) {
    PendingReply reply = client.pending();
    Executor loop = client.loop();
    Runnable task =
        () -> {
          slowCommands.acquireUninterruptibly();
          try {
            reply.complete(run(work));
          } finally {
            // The event loop first writes the reply to a buffer, where it is counted.
            loop.execute(slowCommands::release);
          }
        };
    BackgroundWork.start(task);
    return reply;
  }

  /** Returns the result of the work, or the error for what it has thrown. */
  private static Reply run(Supplier<Reply> work) {
    try {
      return work.get();
    } catch (RedisError | BlipException | WrongType e) {
      return RedisError.of(e);
    } catch (RuntimeException e) {
      LOG.error("event=redis_command_failed", e);
      return new RedisError("ERR the broker has failed; see its log");
    }
  }
}
