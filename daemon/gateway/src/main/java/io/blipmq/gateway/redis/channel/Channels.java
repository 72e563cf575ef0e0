package io.blipmq.gateway.redis.channel;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PatternTopics;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Glob;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub subscriptions of a gateway, and the one consumer that serves them all. Any thread.
 * Names have one character for each byte.
 *
 * <p>The thread that holds the lock polls that consumer. A Redis publisher forwards its own
 * message, so it cannot outrun the consumer; messages of other protocols start a thread. The
 * consumer catches up before each change of a subscription, so a subscriber gets exactly what was
 * published while it listened.
 */
public final class Channels {
  /** The topic of all channels. */
  public static final String TOPIC = PatternTopics.REDIS_CHANNELS;

  private static final Key KEY = Key.of(0, TOPIC.getBytes(StandardCharsets.UTF_8));
  private static final String SHARD_HEADER = "redis-shard";
  private static final int SUBSCRIPTION_BYTES = 320;
  private static final int POLL = 256;

  /** This many polls cover the consumer's default capacity. */
  private static final int MAX_POLLS = 256;

  private static final SubscribeOptions OPTIONS =
      SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).withOverflow(OverflowPolicy.DROP_OLDEST);

  private final Broker broker;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<Kind, Map<String, Set<Subscriber>>> subscribers = new EnumMap<>(Kind.class);
  private final List<Message> polled = new ArrayList<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private @Nullable ConsumerState reader;
  private int subscriptions;

  /** The credit that the reader has used and not been given again. */
  private int usedCredit;

  /** Whether the reader has signaled the thread that holds the lock, since its last poll began. */
  private boolean pollAgain;

  public Channels(Broker broker) {
    this.broker = broker;
    for (Kind kind : Kind.values()) {
      subscribers.put(kind, new HashMap<>());
    }
  }

  public Broker broker() {
    return broker;
  }

  /** The commands that need no subscriber. */
  public List<Command> commands() {
    return List.of(
        Command.of("publish", 3, (client, args) -> publish(client, args, false)),
        Command.of("spublish", 3, (client, args) -> publish(client, args, true)),
        Command.of("pubsub", -2, (client, args) -> locked(() -> describe(client, args))));
  }

  /** Returns an argument as a channel or a pattern, after checking its length. */
  static String name(Arguments args, int index) {
    int bytes = args.bytes(index).length;
    if (bytes > Glob.MAX_BYTES) {
      throw RedisError.of(
          ErrorCode.TOO_LARGE,
          "a channel or pattern of " + bytes + " bytes; the limit is " + Glob.MAX_BYTES);
    }
    return args.latin1(index);
  }

  private Reply publish(Client client, Arguments args, boolean shard) {
    String channel = name(args, 1);
    BrokerTopic topic = client.published(KEY);
    var builder = Message.builder(args.bytes(2)).qos(QoS.AT_MOST_ONCE).key(Key.text(args.bytes(1)));
    Message message =
        client.access().sent((shard ? builder.header(SHARD_HEADER, "1") : builder).build());
    return locked(() -> {
      Reply receivers = Reply.integer(forEachReceiver(channel, shard, (subscriber, pattern) -> {}));
      Reply reply =
          topic.publishAtOnce(message)
              ? receivers
              : publishLater(client.pending(), topic, message, receivers);
      catchUp();
      return reply;
    });
  }

  private static Reply publishLater(
      PendingReply reply, BrokerTopic topic, Message message, Reply receivers) {
    var listener =
        new PublishListener() {
          @Override
          public void confirmed(int index, long offset, int count, Durability durability) {
            reply.complete(receivers);
          }

          @Override
          public void refused(ErrorCode code, String text) {
            reply.complete(RedisError.of(code, text));
          }
        };
    topic.publish(Publication.of(List.of(message)), listener);
    return reply;
  }

  private Reply describe(Client client, Arguments args) {
    client.access().subscribe(TOPIC);
    String subcommand = args.word(1);
    Kind kind = subcommand.startsWith("shard") ? Kind.SHARD : Kind.CHANNEL;
    if ((subcommand.equals("channels") || subcommand.equals("shardchannels")) && args.size() <= 3) {
      String pattern = args.size() == 3 ? name(args, 2) : "*";
      var names = of(kind).keySet().stream().filter(one -> Glob.matches(pattern, one)).toList();
      return out -> {
        out.array(names.size());
        names.forEach(out::latin1);
      };
    }
    if (subcommand.equals("numsub") || subcommand.equals("shardnumsub")) {
      int[] counts = new int[args.size() - 2];
      for (int i = 0; i < counts.length; i++) {
        counts[i] = of(kind).getOrDefault(args.latin1(i + 2), Set.of()).size();
      }
      return out -> {
        out.array(2 * counts.length);
        for (int i = 0; i < counts.length; i++) {
          out.bulk(args.bytes(i + 2)).integer(counts[i]);
        }
      };
    }
    if (subcommand.equals("numpat") && args.size() == 2) {
      return Reply.integer(of(Kind.PATTERN).size());
    }
    throw RedisError.subcommand(
        args, "PUBSUB CHANNELS [pattern], NUMSUB, NUMPAT, SHARDCHANNELS [pattern] and SHARDNUMSUB");
  }

  /** Adds all of these new subscriptions, or none. */
  void add(BrokerAccess checked, Subscriber subscriber, Kind kind, Set<String> names) {
    long bytes = names.stream().mapToLong(Channels::bytes).sum();
    locked(() -> {
      broker.budget().state().check(bytes, "a subscription to a channel");
      if (reader == null && !names.isEmpty()) {
        reader = openReader(checked);
      }
      catchUp();
      broker.budget().state().take(bytes);
      for (String name : names) {
        of(kind).computeIfAbsent(name, absent -> new LinkedHashSet<>()).add(subscriber);
      }
      return subscriptions += names.size();
    });
  }

  private ConsumerState openReader(BrokerAccess checked) {
    ConsumerState opened = checked.subscribeToFilter(TOPIC, OPTIONS, this::signalled);
    opened.peer(() -> "Redis subscribers");
    opened.addCredit(2 * POLL, 0);
    usedCredit = 0;
    return opened;
  }

  void remove(Subscriber subscriber, Kind kind, List<String> names) {
    locked(() -> {
      catchUp();
      for (String name : names) {
        Set<Subscriber> listeners = of(kind).get(name);
        if (listeners != null && listeners.remove(subscriber)) {
          subscriptions--;
          broker.budget().state().take(-bytes(name));
          if (listeners.isEmpty()) {
            of(kind).remove(name);
          }
        }
      }
      if (subscriptions == 0 && reader != null) {
        broker.unsubscribe(reader);
        reader = null;
      }
      return subscriptions;
    });
  }

  /** Returns whether every message has been offered to its subscribers. */
  boolean isDispatched() {
    return locked(() -> reader == null || !reader.hasLastMessages());
  }

  private static long bytes(String name) {
    return SUBSCRIPTION_BYTES + MemoryBudget.textBytes(name);
  }

  private void signalled() {
    if (lock.isHeldByCurrentThread()) {
      pollAgain = true;
    } else {
      schedule();
    }
  }

  private void schedule() {
    if (scheduled.compareAndSet(false, true)) {
      BackgroundWork.start(() ->
          locked(() -> {
            scheduled.set(false);
            catchUp();
            return subscriptions;
          }));
    }
  }

  private void catchUp() {
    ConsumerState current = reader;
    for (int i = 0; current != null && i < MAX_POLLS; i++) {
      pollAgain = false;
      int count = current.poll((cursor, offset, attempt, qos, one) -> polled.add(one), POLL);
      polled.forEach(this::dispatch);
      polled.clear();
      usedCredit += count;
      if (usedCredit >= POLL) {
        current.addCredit(usedCredit, 0);
        usedCredit = 0;
      }
      if (count < POLL && !pollAgain) {
        return;
      }
    }
    if (current != null) {
      schedule();
    }
  }

  private void dispatch(Message message) {
    byte[] key = Key.bytes(message.key().orElse(""));
    if (key.length <= Glob.MAX_BYTES) {
      String channel = new String(key, StandardCharsets.ISO_8859_1);
      boolean shard = message.headers().getOrNull(SHARD_HEADER) != null;
      Kind kind = shard ? Kind.SHARD : Kind.CHANNEL;
      forEachReceiver(
          channel,
          shard,
          (subscriber, pattern) ->
              subscriber.offer(pattern == null ? kind : Kind.PATTERN, pattern, key, message));
    }
  }

  /** Visits each subscriber of a channel with its matching pattern; returns how many there are. */
  private int forEachReceiver(
      String channel, boolean shard, BiConsumer<Subscriber, @Nullable String> action) {
    Set<Subscriber> exact = of(shard ? Kind.SHARD : Kind.CHANNEL).getOrDefault(channel, Set.of());
    exact.forEach(subscriber -> action.accept(subscriber, null));
    int count = exact.size();
    if (!shard) {
      for (Map.Entry<String, Set<Subscriber>> entry : of(Kind.PATTERN).entrySet()) {
        if (Glob.matches(entry.getKey(), channel)) {
          entry.getValue().forEach(subscriber -> action.accept(subscriber, entry.getKey()));
          count += entry.getValue().size();
        }
      }
    }
    return count;
  }

  private Map<String, Set<Subscriber>> of(Kind kind) {
    return Objects.requireNonNull(subscribers.get(kind));
  }

  private <T> T locked(Supplier<T> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }
}
