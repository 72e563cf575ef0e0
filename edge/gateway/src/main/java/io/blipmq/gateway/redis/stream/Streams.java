package io.blipmq.gateway.redis.stream;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.TopicLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.table.Table;
import io.blipmq.core.timer.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.DataType;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The streams of a gateway, and the table of their commands. Any thread. */
public final class Streams implements DataType {
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);
  private static final GroupSettings DEFAULT_DEADLINE =
      GroupSettings.of(Map.of("ack_deadline_ms", ""));
  private static final String LIST_GROUP = "redis";

  /** Serves the state that all clients share. Each command checks its own client's permissions. */
  final BrokerAccess engine;

  /** The memory of all consumer names. */
  final AtomicLong consumerBytes = new AtomicLong();

  private final Keyspace keys;
  private final Broker broker;
  private final Map<String, Stream> byTopic = new ConcurrentHashMap<>();
  private final Sweep sweep = new Sweep();
  private volatile boolean closed;

  /** Loads the state of earlier runs from the broker's tables, and removes obsolete rows. */
  public Streams(Keyspace keys) {
    this.keys = keys;
    this.broker = keys.broker();
    this.engine = broker.access(LocalCaller.BROKER);
    dropStoredDefaults();
    DeletedEntries.removeOrphans(
        broker.table(DeletedEntries.TABLE),
        topic -> broker.findTopic(topic).map(found -> of(found).topic().id()).orElse(-1));
    for (String name : List.of(GroupNames.TABLE, DeliveredMark.TABLE)) {
      Table groups = broker.table(name);
      groups
          .entries()
          .forEach((number, row) -> {
            if (!isGroup(number, row)) {
              groups.remove(number, Table.NOBODY);
            }
          });
    }
  }

  /**
   * An older release stored the default deadline as each group's own. Removes it where it still
   * equals the default, so that later changes apply. Such groups have no {@link DeliveredMark} yet.
   */
  private void dropStoredDefaults() {
    broker
        .table(GroupNames.TABLE)
        .entries()
        .forEach((number, row) -> {
          if (broker.table(DeliveredMark.TABLE).get(number) == null) {
            engine
                .findGroup(row.text(), row.key().orElseThrow())
                .filter(group ->
                    group.ownSettings().ackDeadline().equals(Optional.of(keys.ackDeadline())))
                .ifPresent(group ->
                    broker.admin().alterGroup(group.topic(), group.name(), DEFAULT_DEADLINE));
          }
        });
  }

  private boolean isGroup(String number, Message row) {
    return broker
        .findTopic(row.text())
        .map(topic -> of(topic).group(row.key().orElseThrow()))
        .filter(group -> Integer.toString(group.engine().id()).equals(number))
        .isPresent();
  }

  @Override
  public String name() {
    return "stream";
  }

  @Override
  public List<Command> commands() {
    var writes = new WriteCommands(this);
    var ranges = new RangeCommands(this);
    var groups = new GroupCommands(this);
    var pending = new PendingCommands(this);
    return List.of(
        Command.pipelined("xadd", -5, writes::add),
        Command.of("xtrim", -4, writes::trim),
        Command.of("xdel", -3, writes::delete),
        Command.of("xlen", 2, ranges::length),
        Command.of("xrange", -4, (client, args) -> ranges.range(client, args, false)),
        Command.of("xrevrange", -4, (client, args) -> ranges.range(client, args, true)),
        Command.of("xread", -4, (client, args) -> TailRead.run(this, client, args)),
        Command.of("xreadgroup", -7, (client, args) -> GroupRead.run(this, client, args)),
        Command.of("xgroup", -2, groups::run),
        Command.of("xinfo", -2, new InfoCommands(this)::run),
        Command.pipelined("xack", -4, pending::acknowledge),
        Command.of("xpending", -3, pending::list),
        Command.of("xclaim", -6, pending::claim),
        Command.of("xautoclaim", -6, pending::autoClaim));
  }

  @Override
  public boolean holds(Key key) {
    BrokerTopic topic = keys.find(key);
    return topic != null && isStream(topic);
  }

  private static boolean isStream(BrokerTopic topic) {
    return TopicLog.isStamped(topic);
  }

  @Override
  public boolean ownsGroup(Key key, String group) {
    return engine
        .findGroup(key.topic(), group)
        .filter(found -> GroupNames.isRemembered(broker, found))
        .isPresent();
  }

  @Override
  public void deleted(Key key) {
    Stream stream = byTopic.get(key.topic());
    if (stream != null) {
      sweep(stream);
    }
  }

  @Override
  public void close() {
    closed = true;
    broker.cancel(sweep);
    byTopic.values().forEach(Stream::close);
  }

  Keyspace keys() {
    return keys;
  }

  ReplyBudget replyBudget() {
    return new ReplyBudget(keys.maxReplyBytes());
  }

  RedisError replyTooLarge() {
    return new RedisError(
        ErrorCode.TOO_LARGE,
        "ERR the reply would take more than %d bytes; ask for fewer entries with a count"
            .formatted(keys.maxReplyBytes()));
  }

  /** Runs a command here, or again on a virtual thread if it needs the journal. */
  Reply answer(Client client, Supplier<Reply> command) {
    try {
      return command.get();
    } catch (TopicLog.NotInMemory e) {
      return keys.offload(client, command);
    }
  }

  /** Returns the key of a name, after checking that the client may read it. */
  static Key readable(Client client, byte[] name) {
    Key key = client.key(name);
    client.access().subscribe(key.topic());
    return key;
  }

  /** Returns the stream of a key, or null. Any topic that is not a list can be read as a stream. */
  @Nullable Stream find(Key key) {
    BrokerTopic topic = keys.find(key);
    if (topic == null || !isStream(topic)) {
      keys.check(key, this);
      // An empty list does not exist for Redis clients, though its topic may.
      if (topic == null || broker.hasGroup(key.topic(), LIST_GROUP)) {
        return null;
      }
    }
    return of(checked(topic));
  }

  /** The group of a key's stream; null if there is no such stream or group. */
  @Nullable Group findGroup(Key key, byte[] name) {
    Stream stream = find(key);
    Group group = stream == null ? null : stream.group(GroupNames.name(name));
    return group == null ? null : group.whenRestored();
  }

  /** The topic of a key as a stream; created if it is missing. */
  BrokerTopic create(Key key) {
    BrokerTopic topic = keys.find(key);
    if (topic != null && isStream(topic)) {
      return topic;
    }
    keys.claim(key, this);
    return stamped(broker.topic(key.topic()));
  }

  /**
   * Returns the topic for a new group. Only a client that may publish or manage makes it a stream,
   * because a stream refuses pushes and stamps its messages for good.
   */
  BrokerTopic createForGroup(Client client, Key key) {
    var permissions = client.access().principal().permissions();
    if (holds(key) || permissions.mayPublish(key.topic()) || permissions.mayManage()) {
      return create(key);
    }
    if (broker.hasGroup(key.topic(), LIST_GROUP)) {
      client.access().publish(key.topic());
    }
    return checked(broker.topic(key.topic()));
  }

  static BrokerTopic stamped(BrokerTopic topic) {
    return isStream(topic) ? topic : checked(topic).stampMessages();
  }

  private static BrokerTopic checked(BrokerTopic topic) {
    if (topic.partitions().size() > 1) {
      throw new RedisError(
          "WRONGTYPE topic %s has %d partitions; a stream has one"
              .formatted(topic.name(), topic.partitions().size()));
    }
    return topic;
  }

  Stream of(BrokerTopic topic) {
    Stream known = byTopic.get(topic.name());
    return known != null && known.topic().equals(topic) ? known : open(topic);
  }

  private synchronized Stream open(BrokerTopic topic) {
    Stream known = byTopic.get(topic.name());
    if (known != null && known.topic().equals(topic)) {
      return known;
    }
    Stream stream = new Stream(this, topic);
    if (!topic.deleted()) {
      if (known != null) {
        sweep(known);
      }
      byTopic.put(topic.name(), stream);
      broker.budget().takeState(Stream.BYTES);
      sweep.schedule();
    }
    return stream;
  }

  private void sweep(Stream stream) {
    boolean deleted = stream.topic().deleted();
    stream.sweep();
    if (deleted && byTopic.remove(stream.topic().name(), stream)) {
      broker.budget().takeState(-Stream.BYTES);
    }
  }

  /** Runs each second while there are streams. */
  private final class Sweep extends Timeout {
    private final AtomicBoolean due = new AtomicBoolean();

    void schedule() {
      if (!closed && !byTopic.isEmpty() && due.compareAndSet(false, true)) {
        broker.schedule(this, SWEEP_INTERVAL);
      }
    }

    @Override
    protected void fire() {
      due.set(false);
      schedule();
      byTopic.values().forEach(Streams.this::sweep);
    }
  }
}
