package io.blipmq.gateway.redis.stream;

import io.blipmq.api.ErrorCode;
import io.blipmq.core.access.Completion;
import io.blipmq.core.access.TopicLog;
import io.blipmq.core.keyspace.Group;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.Streams;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.command.RedisContext;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The table of the stream commands, and what they share. Any thread. */
public record StreamCommands(RedisContext context) {
  public List<Command> all() {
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

  Streams engine() {
    return context.keys().streams();
  }

  /** Returns the stream of a key that the client may read; null if there is none. */
  @Nullable Stream find(Client client, byte[] key) {
    return engine().find(client.caller(), client.key(key).topic());
  }

  Keyspace keys() {
    return context.keys();
  }

  /** See {@link Recording#nothingRemoved}. */
  Reply nothingRemoved(Client client, byte[] key) {
    return new Recording(client).nothingRemoved(keys(), client.key(key).topic());
  }

  /** Like {@link #find}, for one of the stream's groups. */
  @Nullable Group findGroup(Client client, Key key, byte[] name) {
    return engine().findGroup(client.caller(), key.topic(), GroupNames.name(name));
  }

  ReplyBudget replyBudget() {
    return new ReplyBudget(context.maxReplyBytes());
  }

  RedisError replyTooLarge() {
    return new RedisError(
        ErrorCode.TOO_LARGE,
        "ERR the reply would take more than %d bytes; ask for fewer entries with a count"
            .formatted(context.maxReplyBytes()));
  }

  /** Runs a command here, or again on a virtual thread if it needs the journal. */
  Reply answer(Client client, Supplier<Reply> command) {
    try {
      return command.get();
    } catch (TopicLog.NotInMemory e) {
      return context.offload(client, command);
    }
  }

  /**
   * If a group keeps its leases, holds a reply back until the journal has their owners. The reply
   * is sent even if recording fails, because the entries are already leased.
   */
  static Reply afterLeasesRecorded(Client client, Group group, Reply reply) {
    if (!group.keepsLeases()) {
      return reply;
    }
    PendingReply held = client.pending();
    group.afterRecorded(Completion.of(failure -> held.complete(reply)));
    return held;
  }
}
