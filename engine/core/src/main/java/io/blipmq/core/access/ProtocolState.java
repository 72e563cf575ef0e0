package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.ClientDirectory;
import io.blipmq.core.admin.MirroredTopics;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.registry.LoneStart;
import io.blipmq.core.registry.PresenceFeed;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.table.Table;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The state that the protocols keep in the engine, for upkeep that no client has requested. It
 * shows no client's messages, and throws {@link BlipException.NotPermitted} for a table, topic or
 * group that the protocols do not own. Any thread.
 */
public final class ProtocolState {
  /** The groups that MQTT clients created, by their shared filter. */
  public static final String SHARED_GROUPS = "mqtt/shares";

  /** The header of a stored will with its client's credential. */
  public static final String WILL_CREDENTIAL = LogRecord.TablePut.WILL_CREDENTIAL;

  private static final Set<String> TABLES =
      Set.of(
          SHARED_GROUPS,
          "mqtt/incoming",
          "mqtt/outgoing",
          "mqtt/sessions",
          "mqtt/subscriptions",
          LogRecord.TablePut.WILLS,
          "redis/transactions");
  private static final String SECRET_TABLE = "mqtt/pseudonyms";
  private static final String SECRET_ROW = "key";

  private final Registry registry;
  private final Administration admin;
  private final MirroredTopics mirrored;

  public ProtocolState(Registry registry, Administration admin) {
    this.registry = registry;
    this.admin = admin;
    this.mirrored = admin.mirrored();
  }

  /** Returns whether a pattern can match a topic that this broker copies from another. */
  public boolean readsMirror(String pattern) {
    return mirrored.overlap(pattern);
  }

  /** Returns whether a named subscription has unsettled messages of a topic that is no copy. */
  public boolean hasLocalLag(String pattern, String name) {
    return registry
        .subscriptions()
        .named(pattern, name)
        .filter(found -> found.hasLagIn(topic -> !mirrored.overlap(topic)))
        .isPresent();
  }

  /** Returns one of the protocols' tables. */
  public Table table(String name) {
    requireOwn(TABLES.contains(name), "table " + name);
    return registry.tables().table(name);
  }

  /** Runs work at a start or stop that the next start would repeat; see {@link LoneStart}. */
  public void housekeeping(Runnable work) {
    registry.loneStart().ifPresentOrElse(start -> start.housekeeping(work), work);
  }

  /** Returns the broker's random secret, which all nodes share. The first call stores a new one. */
  public byte[] secret(Supplier<byte[]> random) {
    Table table = registry.tables().table(SECRET_TABLE);
    synchronized (table) {
      Message row = table.get(SECRET_ROW);
      if (row == null) {
        row = Message.of(random.get());
        table.putBack(SECRET_ROW, row, Table.NOBODY);
      }
      return row.payload();
    }
  }

  /** Returns a topic under {@code $SYS/}; creates it if it is missing. */
  public BrokerTopic systemTopic(String name) {
    requireOwn(name.startsWith("$SYS/"), "topic " + name);
    return registry.ownTopic(name);
  }

  /** Sets where administrators find the connections and sessions. */
  public void findClientsIn(ClientDirectory directory) {
    admin.findClientsIn(directory);
  }

  /** Returns the feed to which connections report. */
  public PresenceFeed presence() {
    return registry.presence();
  }

  /** Returns the number of topics that have a retained message. */
  public int retainedCount() {
    return registry.tables().retained().count();
  }

  /** Removes filters from an absent client's session. */
  public void removeFilters(String session, List<String> filters) {
    try (ConsumerState consumer = attach("", session)) {
      for (String filter : filters) {
        registry.locked(
            () -> registry.subscriptions().removeFilter(consumer.subscription(), filter));
      }
    }
  }

  /**
   * Deletes the queue of a session, whose pattern is empty, or of a group in {@link
   * #SHARED_GROUPS}.
   */
  public void deleteQueue(String pattern, String name) {
    requireOwnQueue(pattern, name);
    registry.deleteGroup(pattern, name);
  }

  /**
   * Drops the oldest messages of a queue as in {@link #deleteQueue}, from each partition in
   * proportion. Each partition keeps its newest message if the limit has room for all of those.
   * Never drops in-flight messages.
   *
   * @return the number of dropped messages
   */
  public long trimQueue(String pattern, String name, long maxMessages) {
    requireOwnQueue(pattern, name);
    long dropped = 0;
    try (ConsumerState consumer = attach(pattern, name)) {
      List<Position> positions =
          consumer.positions().stream().filter(one -> one.lag() > 0).toList();
      long newest = positions.size() <= maxMessages ? 1 : 0;
      long allOlder = positions.stream().mapToLong(one -> one.lag() - newest).sum();
      double room = (double) Math.min(allOlder, maxMessages - newest * positions.size());
      long older = 0;
      long olderKept = 0;
      for (Position each : positions) {
        older += each.lag() - newest;
        long share = (long) (older * room / Math.max(1, allOlder)) - olderKept;
        olderKept += share;
        long kept = newest + share;
        Excess excess = excess(consumer, each, kept);
        if (excess.count > 0) {
          consumer.settle(new Settlement.Commit(each.topic(), each.partition(), excess.end), "");
          dropped += excess.count;
        }
      }
    }
    return dropped;
  }

  /** The oldest messages of a queue in one partition, and the offset after them. */
  private record Excess(long count, long end) {}

  /** In a pattern topic, only the messages themselves show which offsets are the queue's own. */
  private Excess excess(ConsumerState consumer, Position position, long kept) {
    long end = position.end() - kept;
    BrokerTopic topic = registry.topics().awake(position.topic()).orElse(null);
    if (topic == null || !topic.isPattern() || !consumer.subscription().filtersNames()) {
      return new Excess(end - position.next(), end);
    }
    Partition partition = topic.partitions().get(position.partition());
    var newest = new ArrayDeque<Long>();
    long[] older = {0};
    MessageScan.Visitor count =
        (offset, message) -> {
          long from =
              consumer.subscription().positions().position(partition, topic.nameOf(message));
          if (from >= 0 && offset >= from) {
            newest.addLast(offset);
            if (newest.size() > kept) {
              newest.removeFirst();
              older[0]++;
            }
          }
          return true;
        };
    var _ = MessageScan.run(partition, position.next(), position.end(), count);
    return new Excess(older[0], newest.isEmpty() ? position.end() : newest.getFirst());
  }

  private ConsumerState attach(String pattern, String name) {
    SubscribeOptions options =
        pattern.isEmpty()
            ? SubscribeOptions.unnamed()
            : SubscribeOptions.group(name).from(new StartPosition.Latest());
    ConsumerState consumer = registry.subscribe(pattern, Optional.of(name), options, () -> {});
    consumer.disableDeadline();
    return consumer;
  }

  private void requireOwnQueue(String pattern, String name) {
    requireOwn(
        pattern.isEmpty() || table(SHARED_GROUPS).get("$share/" + name + "/" + pattern) != null,
        "group " + name + " of " + pattern);
  }

  private static void requireOwn(boolean own, String subject) {
    if (!own) {
      throw new BlipException.NotPermitted(subject + " does not belong to a protocol");
    }
  }

  /** Returns whether a retained value is older than its time to live. */
  public boolean hasExpired(Message value) {
    return registry.tables().retained().hasExpired(value);
  }
}
