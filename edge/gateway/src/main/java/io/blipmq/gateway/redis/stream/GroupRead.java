package io.blipmq.gateway.redis.stream;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One XREADGROUP. On its connection's event loop. */
final class GroupRead extends Wait {
  /** How often an expired read looks again for an entry that the engine has and does not give. */
  private static final int MAX_LATE_ATTEMPTS = 3;

  /**
   * A key and what is read from it.
   *
   * @param after where the consumer's own pending entries begin; null for new entries
   */
  private record Source(Key key, @Nullable StreamId after) {}

  private final Streams streams;
  private final Arguments args;
  private final ReadOptions options;
  private final List<Source> sources = new ArrayList<>();
  private final Set<Group> joined = new HashSet<>();
  private int lateAttempts;

  private GroupRead(Streams streams, Arguments args) {
    this.streams = streams;
    this.args = args;
    this.options = ReadOptions.parse(args, true);
  }

  static Reply run(Streams streams, Client client, Arguments args) {
    GroupRead read = new GroupRead(streams, args);
    for (int i = 0; i < read.options.keys(); i++) {
      Key key = Streams.readable(client, args.bytes(read.options.firstKey() + i));
      var ignored = read.group(key, i);
      int id = read.options.idIndex(i);
      if (args.is(id, "$") || args.is(id, "+")) {
        throw new RedisError(
            ("ERR The %1$s ID is meaningless in the context of XREADGROUP: you want to read the"
                    + " history of this consumer by specifying a proper ID, or use the > ID to get"
                    + " new messages. The %1$s ID would just return an empty result set.")
                .formatted(args.text(id)));
      }
      read.sources.add(new Source(key, args.is(id, ">") ? null : StreamId.parse(args, id)));
    }
    return client.block(read, read.options.blockMillis());
  }

  private Group group(Key key, int index) {
    Group group = streams.findGroup(key, args.bytes(options.group()));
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
    ReplyBudget budget = streams.replyBudget();
    List<Entry.OfKey> found = new ArrayList<>();
    Set<Group.Stall> stalls = EnumSet.noneOf(Group.Stall.class);
    for (int i = 0; i < sources.size(); i++) {
      Source source = sources.get(i);
      Group group = groups.get(i);
      if (source.after() != null) {
        var own = group.history(consumer, source.after(), options.count(), budget);
        found.add(new Entry.OfKey(source.key(), own));
        continue;
      }
      // Before the read, so that no signal is lost.
      if (joined.add(group)) {
        group.waiters().add(this);
      }
      long end = group.end();
      List<Entry> entries = group.read(consumer, options.count(), options.noAck(), budget);
      if (!entries.isEmpty()) {
        found.add(new Entry.OfKey(source.key(), entries));
      } else if (expired) {
        stalls.add(group.stall(end));
      }
    }
    if (!found.isEmpty()) {
      return Entry.byKey(found);
    }
    if (expired) {
      return nothing(stalls);
    }
    reserve(streams.keys(), sources.stream().map(Source::key).toList());
    return null;
  }

  /** The reply when time is up; null while an entry that is there may still come. */
  private @Nullable Reply nothing(Set<Group.Stall> stalls) {
    if (stalls.contains(Group.Stall.JOURNAL)
        || (stalls.contains(Group.Stall.OTHER) && lateAttempts++ < MAX_LATE_ATTEMPTS)) {
      return null;
    }
    if (stalls.contains(Group.Stall.MEMORY) && options.blockMillis() == NO_BLOCKING) {
      throw new BlipException.QueueFull(
          "the pending entries of group "
              + args.shown(options.group())
              + " take all the memory that they may; acknowledge some, or raise"
              + " memory_limit_bytes");
    }
    return Reply.NULL_ARRAY;
  }

  @Override
  public void ended() {
    joined.forEach(group -> group.waiters().leave(this));
  }
}
