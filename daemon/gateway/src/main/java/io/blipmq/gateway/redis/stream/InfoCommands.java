package io.blipmq.gateway.redis.stream;

import io.blipmq.core.keyspace.Entry;
import io.blipmq.core.keyspace.EntryReader;
import io.blipmq.core.keyspace.Group;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** XINFO. On event loops. */
record InfoCommands(StreamCommands streams) {
  Reply run(Client client, Arguments args) {
    String subcommand = args.word(1);
    boolean fits =
        switch (subcommand) {
          case "stream" -> args.size() >= 3;
          case "groups" -> args.size() == 3;
          case "consumers" -> args.size() == 4;
          default -> throw GroupCommands.unknown(args, "STREAM, GROUPS and CONSUMERS");
        };
    if (!fits) {
      throw RedisError.arity("xinfo|" + subcommand);
    }
    Stream stream = streams.find(client, args.bytes(2));
    if (stream == null) {
      throw new RedisError("ERR no such key");
    }
    if (subcommand.equals("consumers")) {
      return consumers(client, stream, args);
    }
    if (args.size() > 3) {
      throw args.is(3, "full")
          ? new RedisError(
              "ERR BlipMQ's XINFO STREAM has no FULL; use XRANGE, XINFO GROUPS and XPENDING")
          : GroupCommands.wrongOptions(args);
    }
    List<Group> groups = stream.groups(client.caller());
    return streams.answer(
        client,
        () -> subcommand.equals("stream") ? stream(stream, groups.size()) : groups(stream, groups));
  }

  private Reply stream(Stream stream, int groups) {
    EntryReader reader = stream.reader();
    long end = reader.end();
    long length = stream.length();
    List<Entry> first = reader.forwards(reader.first(), end, 1, streams.replyBudget(), true);
    List<Entry> last = reader.backwards(reader.first(), end, 1, streams.replyBudget());
    StreamId lastId = reader.lastIdBefore(end);
    StreamId firstId = first.isEmpty() ? StreamId.MIN : first.getFirst().id();
    StreamId maxDeleted = reader.maxDeletedId();
    return out -> {
      out.map(10).bulk("length").integer(length);
      out.bulk("radix-tree-keys").integer(0).bulk("radix-tree-nodes").integer(0);
      out.bulk("last-generated-id").bulk(lastId.toString());
      out.bulk("max-deleted-entry-id").bulk(maxDeleted.toString());
      out.bulk("entries-added").integer(end - reader.origin());
      out.bulk("recorded-first-entry-id").bulk(firstId.toString());
      out.bulk("groups").integer(groups);
      Entries.first(first).write(out.bulk("first-entry"));
      Entries.first(last).write(out.bulk("last-entry"));
    };
  }

  private static Reply groups(Stream stream, List<Group> groups) {
    return PendingCommands.array(
        groups.stream()
            .sorted(Comparator.comparing(InfoCommands::name, Arrays::compareUnsigned))
            .map(group -> group(stream, group))
            .toList());
  }

  private static byte[] name(Group group) {
    return GroupNames.bytes(group.name());
  }

  private static Reply group(Stream stream, Group group) {
    StreamId lastDelivered = group.lastDelivered();
    int consumers = group.consumers().size();
    int pending = group.pendingCount();
    long lag = group.lag();
    long read = Math.max(0, stream.reader().end() - stream.reader().origin() - lag);
    return out -> {
      out.map(6).bulk("name").bulk(name(group));
      out.bulk("consumers").integer(consumers).bulk("pending").integer(pending);
      out.bulk("last-delivered-id").bulk(lastDelivered.toString());
      out.bulk("entries-read").integer(read).bulk("lag").integer(lag);
    };
  }

  private static Reply consumers(Client client, Stream stream, Arguments args) {
    Group group = stream.group(client.caller(), GroupNames.name(args.bytes(3)));
    if (group == null) {
      throw GroupCommands.noGroup(args);
    }
    return PendingCommands.array(group.consumers().stream().map(InfoCommands::consumer).toList());
  }

  private static Reply consumer(Group.ConsumerInfo consumer) {
    return out -> {
      out.map(4).bulk("name").latin1(consumer.name());
      out.bulk("pending").integer(consumer.pending()).bulk("idle").integer(consumer.idleMillis());
      out.bulk("inactive").integer(consumer.inactiveMillis());
    };
  }
}
