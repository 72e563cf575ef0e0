package io.blipmq.gateway.redis.command;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.table.Table;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The keys of a broker, and what their types share. One for each gateway; any thread. */
public final class Keyspace {
  private static final Logger LOG = Logger.of(Keyspace.class);
  private static final int MAX_SLOW_COMMANDS = 2;
  private static final long MAX_REPLY_BYTES = 64 << 20;

  final WaitMemory waitMemory;

  private final GatewayServices services;
  private final Duration ackDeadline;
  private final Watches watches;
  private final Expirations expirations;
  private final Table declared;
  private final List<DataType> types = new CopyOnWriteArrayList<>();
  private final Semaphore slowCommands = new Semaphore(MAX_SLOW_COMMANDS, true);

  public Keyspace(GatewayServices services, Duration ackDeadline) {
    this.services = services;
    this.ackDeadline = ackDeadline;
    this.waitMemory = new WaitMemory(services);
    this.watches = new Watches(services.broker());
    this.expirations = new Expirations(this, services.broker());
    this.declared = services.broker().table(BrokerAccess.DECLARED_STREAMS);
    declared.entries().keySet().stream()
        .filter(name -> !services.broker().hasTopic(name))
        .forEach(name -> declared.remove(name, Table.NOBODY));
  }

  /** Adds a type, before the first connection. */
  public void add(DataType type) {
    types.add(type);
  }

  public List<DataType> types() {
    return types;
  }

  public Expirations expirations() {
    return expirations;
  }

  public GatewayServices services() {
    return services;
  }

  public Broker broker() {
    return services.broker();
  }

  /** Returns the ack deadline for Redis clients in groups that have none of their own. */
  public Duration ackDeadline() {
    return ackDeadline;
  }

  /** Returns the memory limit for the messages of one reply. */
  public long maxReplyBytes() {
    return Math.min(MAX_REPLY_BYTES, services.limits().bufferBytes() / 4);
  }

  /** Returns the key's topic, or null. */
  public @Nullable BrokerTopic find(Key key) {
    return broker().findTopic(key.topic()).orElse(null);
  }

  /** Returns the type that holds the key, or null. */
  public @Nullable DataType typeOf(Key key) {
    for (DataType type : types) {
      if (type.holds(key)) {
        return type;
      }
    }
    return null;
  }

  /** Throws WRONGTYPE if another type holds the key. */
  public void check(Key key, DataType wanted) {
    for (DataType type : types) {
      if (!type.equals(wanted) && type.holds(key)) {
        throw RedisError.wrongType();
      }
    }
  }

  /** Returns whether a topic has messages that a new group could read. */
  public static boolean hasHistory(BrokerTopic topic) {
    return topic.partitions().stream().anyMatch(one -> one.firstKept() < one.visible());
  }

  /** Throws NOPERM unless the client may publish to a key or read it. */
  public static void checkVisible(Access access, Key key) {
    if (!access.principal().permissions().mayPublish(key.topic())) {
      access.subscribe(key.topic());
    }
  }

  /**
   * Like {@link #check}, before a type creates the key. The other types remove their remains. The
   * caller has checked the permission to publish.
   *
   * @throws Postponed if the command must run again later
   */
  public void claim(Key key, DataType wanted) {
    check(key, wanted);
    types.stream().filter(type -> !type.equals(wanted)).forEach(type -> type.vacate(key));
    if (expirations.has(key) && !wanted.holds(key)) {
      expirations.clear(key, Table.NOBODY);
    }
    BrokerTopic topic = find(key);
    if (topic != null && wanted.name().equals("stream") && isDeclared(topic)) {
      declared.put(topic.name(), Message.of(Integer.toString(topic.id())), Table.NOBODY);
    }
  }

  /** Every stream counts as declared, so a table lists those that were declared beforehand. */
  private boolean isDeclared(BrokerTopic topic) {
    if (topic.partitions().getFirst().stampedFrom() == Long.MAX_VALUE) {
      return topic.origin() == TopicOrigin.DECLARED;
    }
    Message id = declared.get(topic.name());
    return id != null && id.text().equals(Integer.toString(topic.id()));
  }

  /** Returns a test for the groups of a key that Redis clients have created. */
  public Predicate<String> ownGroups(Key key) {
    return group -> types.stream().anyMatch(type -> type.ownsGroup(key, group));
  }

  /**
   * Watches for the next message of a key, without creating its topic or reading anything. Look at
   * the key again after this call, since a message may have come just before it.
   *
   * @param arrived run once, when a message comes; by any thread, must not block
   * @return ends the watch
   */
  public Runnable watch(Key key, Runnable arrived) {
    @SuppressWarnings("UnnecessaryMethodReference") // each watch needs an identity of its own
    Runnable own = arrived::run;
    watches.add(key.topic(), own);
    return () -> watches.remove(key.topic(), own);
  }

  /** Ends the watches of a topic's key as if a message had come: it has become a list or a view. */
  public void announce(String topic) {
    watches.announce(topic);
  }

  /** Stops all timers and consumers, after the gateway has closed its connections. */
  public void close() {
    expirations.close();
    types.forEach(DataType::close);
    watches.close();
  }

  /**
   * Makes a reply on a thread that may wait for the journal. Few run at a time, which bounds their
   * memory. A thrown {@code RedisError} or {@code BlipException} becomes the reply.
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
    Thread.ofVirtual().name("blipmq-redis-read").start(task);
    return reply;
  }

  private Reply run(Supplier<Reply> work) {
    try {
      return work.get();
    } catch (RedisError e) {
      return e;
    } catch (BlipException e) {
      return RedisError.of(e);
    } catch (RuntimeException e) {
      LOG.error("event=redis_command_failed", e);
      return new RedisError("ERR the broker has failed; see its log");
    }
  }
}
