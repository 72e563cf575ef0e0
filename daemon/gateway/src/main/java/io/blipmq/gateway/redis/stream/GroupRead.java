package io.blipmq.gateway.redis.stream;

import io.blipmq.api.BlipException;
import io.blipmq.core.delivery.LeaseWaiter;
import io.blipmq.core.delivery.Leases.Stall;
import io.blipmq.core.keyspace.Entry;
import io.blipmq.core.keyspace.Group;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One XREADGROUP. On its connection's event loop. */
final class GroupRead extends Wait {
  /** How often a timed-out read retries for an entry that arrived during its last attempt. */
  private static final int MAX_LATE_ATTEMPTS = 3;

  /**
   * A key and the position to read from.
   *
   * @param after where the consumer's own pending entries begin; null for new entries
   */
  private record Source(Key key, @Nullable StreamId after) {}

  private final StreamCommands streams;
  private final Client client;
  private final Arguments args;
  private final ReadOptions options;
  private final List<Source> sources = new ArrayList<>();
  private final Map<Group, LeaseWaiter> waiters = new HashMap<>();
  private int lateAttempts;

  private GroupRead(StreamCommands streams, Client client, Arguments args) {
    this.client = client;
    this.streams = streams;
    this.args = args;
    this.options = ReadOptions.parse(args, true);
  }

  static Reply run(StreamCommands streams, Client client, Arguments args) {
    GroupRead read = new GroupRead(streams, client, args);
    for (int i = 0; i < read.options.keys(); i++) {
      Key key = client.key(args.bytes(read.options.firstKey() + i));
      var ignored = read.group(key, i);
      int id = read.options.idIndex(i);
      if (args.is(id, "$") || args.is(id, "+")) {
        throw new RedisError(
            ("ERR The %1$s ID is meaningless in the context of XREADGROUP: you want to read the"
                    + " history of this consumer by specifying a proper ID, or use the > ID to get"
                    + " new messages. The %1$s ID would just return an empty result set.")
                .formatted(args.text(id)));
      }
      read.sources.add(new Source(key, args.is(id, ">") ? null : StreamIds.parse(args, id)));
    }
    return client.block(read, read.options.blockMillis());
  }

  private Group group(Key key, int index) {
    Group group = streams.findGroup(client, key, args.bytes(options.group()));
    if (group == null) {
      throw new RedisError(
          "NOGROUP No such key '%s' or consumer group '%s' in XREADGROUP with GROUP option"
              .formatted(args.shown(options.firstKey() + index), args.shown(options.group())));
    }
    return group;
  }

  @Override
  public @Nullable Reply attempt(boolean expired) {
    List<Group> groups = new ArrayList<>(sources.size());
    for (int i = 0; i < sources.size(); i++) {
      groups.add(group(sources.get(i).key(), i));
    }
    String consumer = PendingCommands.consumerName(args, options.group() + 1);
    if (groups.size() > 1 && awaitsJournal(groups, consumer)) {
      return null;
    }
    ReplyBudget budget = streams.replyBudget();
    List<Entries.OfKey> found = new ArrayList<>();
    for (int i = 0; i < sources.size(); i++) {
      Source source = sources.get(i);
      Group group = groups.get(i);
      List<Entry> entries =
          source.after() != null
              ? group.history(consumer, source.after(), options.count(), budget)
              : group.read(consumer, waiters.get(group), options.count(), options.noAck(), budget);
      if (source.after() != null || !entries.isEmpty()) {
        found.add(new Entries.OfKey(source.key(), entries));
      }
    }
    if (!found.isEmpty()) {
      Reply reply = Entries.byKey(found);
      for (Group group : groups) {
        reply = StreamCommands.afterLeasesRecorded(client, group, reply);
      }
      return reply;
    }
    if (!expired) {
      reserve(streams.context(), sources.stream().map(Source::key).toList());
    } else if (!expectsEntries(groups)) {
      return Reply.NULL_ARRAY;
    }
    groups.forEach(group -> await(group, consumer));
    return null;
  }

  private void await(Group group, String consumer) {
    waiters.computeIfAbsent(group, absent -> group.waiter(consumer, this::wake)).await();
  }

  /**
   * Waits if a stream's next entry is on its way from the journal. Workers list their urgent stream
   * first, and would take a reply without it to mean that it is empty.
   */
  private boolean awaitsJournal(List<Group> groups, String consumer) {
    for (int i = 0; i < groups.size(); i++) {
      if (sources.get(i).after() == null && groups.get(i).stall() == Stall.JOURNAL) {
        await(groups.get(i), consumer);
        return true;
      }
    }
    return false;
  }

  /** Returns whether a read whose time is up should still wait, because an entry is on its way. */
  private boolean expectsEntries(List<Group> groups) {
    Set<Stall> stalls = EnumSet.noneOf(Stall.class);
    groups.forEach(group -> stalls.add(group.stall()));
    if (stalls.contains(Stall.JOURNAL)
        || (stalls.contains(Stall.READY) && lateAttempts++ < MAX_LATE_ATTEMPTS)) {
      return true;
    }
    if (stalls.contains(Stall.MEMORY) && options.blockMillis() == NO_BLOCKING) {
      throw new BlipException.QueueFull(
          "the pending entries of group "
              + args.shown(options.group())
              + " take all the memory that they may; acknowledge some, or raise"
              + " memory_limit_bytes");
    }
    return false;
  }

  @Override
  public void ended() {
    waiters.values().forEach(LeaseWaiter::close);
  }

  @Override
  public boolean takesJobs() {
    return sources.stream().allMatch(source -> source.after() == null);
  }

  @Override
  public boolean startsJobs() {
    return takesJobs() && !options.noAck();
  }
}
