package io.blipmq.gateway.redis.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blipmq.core.keyspace.Entry;
import io.blipmq.core.keyspace.Group;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** XACK, XPENDING, XCLAIM and XAUTOCLAIM. On event loops. */
record PendingCommands(StreamCommands streams) {
  private static final long MAX_AUTOCLAIM_COUNT = Long.MAX_VALUE / 16;

  /** The size of an XPENDING row without the consumer's name, in bytes. */
  private static final long ROW_BYTES = 120;

  /** The extended form of XPENDING. */
  private record Selection(
      long minIdleMillis, StreamId start, StreamId end, long count, @Nullable String consumer) {}

  static String consumerName(Arguments args, int index) {
    return new String(args.bytes(index), ISO_8859_1);
  }

  static Reply array(List<Reply> elements) {
    return out -> {
      out.array(elements.size());
      elements.forEach(element -> element.write(out));
    };
  }

  private static Reply ids(List<StreamId> ids) {
    return array(ids.stream().<Reply>map(id -> out -> out.bulk(id.toString())).toList());
  }

  private Group group(Client client, Arguments args) {
    Group group = streams.findGroup(client, client.key(args.bytes(1)), args.bytes(2));
    if (group == null) {
      throw new RedisError(
          "NOGROUP No such key '%s' or consumer group '%s'"
              .formatted(args.shown(1), args.shown(2)));
    }
    return group;
  }

  Reply acknowledge(Client client, Arguments args) {
    Stream stream = streams.find(client, args.bytes(1));
    Group group =
        stream == null ? null : stream.group(client.caller(), GroupNames.name(args.bytes(2)));
    if (group == null) {
      return streams.nothingRemoved(client, args.bytes(1));
    }
    List<StreamId> ids =
        IntStream.range(3, args.size()).mapToObj(i -> StreamIds.parse(args, i)).toList();
    PendingReply reply = client.pending();
    return streams.answer(
        client,
        () -> {
          long count = group.acknowledge(ids);
          group.afterRecorded(reply.whenRecorded(Reply.integer(count)));
          return reply;
        });
  }

  Reply list(Client client, Arguments args) {
    if (args.size() == 3) {
      return summary(group(client, args).pendingSummary());
    }
    boolean idle = args.is(3, "idle");
    if (args.size() < 6 || args.size() > 9) {
      throw RedisError.syntax();
    }
    long minIdleMillis = idle ? args.integer(4) : 0;
    int at = idle ? 5 : 3;
    long count = args.integer(at + 2);
    var selection =
        new Selection(
            minIdleMillis,
            StreamIds.parseStart(args, at),
            StreamIds.parseEnd(args, at + 1),
            count,
            at + 3 < args.size() ? consumerName(args, at + 3) : null);
    return rows(group(client, args), selection);
  }

  private static Reply summary(Group.@Nullable Summary summary) {
    if (summary == null) {
      return out -> out.array(4).integer(0).nullBulk().nullBulk().nullArray();
    }
    return out -> {
      out.array(4).integer(summary.counts().values().stream().mapToLong(count -> count).sum());
      out.bulk(summary.first().toString()).bulk(summary.last().toString());
      out.array(summary.counts().size());
      summary.counts().forEach((name, count) -> out.array(2).latin1(name).bulk(count.toString()));
    };
  }

  private Reply rows(Group group, Selection selection) {
    List<Reply> rows = new ArrayList<>();
    ReplyBudget budget = streams.replyBudget();
    group.visitPending(
        selection.consumer(),
        selection.start(),
        entry -> {
          if (rows.size() >= selection.count() || entry.id().isAfter(selection.end())) {
            return false;
          }
          if (entry.idleMillis() >= selection.minIdleMillis()) {
            if (!budget.tryAdd(ROW_BYTES + entry.consumer().length())) {
              throw streams.replyTooLarge();
            }
            rows.add(out ->
                out.array(4)
                    .bulk(entry.id().toString())
                    .latin1(entry.consumer())
                    .integer(entry.idleMillis())
                    .integer(entry.deliveries()));
          }
          return true;
        });
    return array(rows);
  }

  Reply claim(Client client, Arguments args) {
    Group group = group(client, args);
    long minIdleMillis = args.integer(4, "ERR Invalid min-idle-time argument for XCLAIM");
    List<StreamId> ids = new ArrayList<>();
    for (int i = 5; i < args.size(); i++) {
      StreamId id = StreamId.parseOrNull(args.shown(i), 0);
      if (id == null) {
        break;
      }
      ids.add(id);
    }
    Group.Claim claim = claimOptions(args, 5 + ids.size(), minIdleMillis);
    List<Entry> entries = group.claim(claim, ids, streams.replyBudget());
    return StreamCommands.afterLeasesRecorded(client, group, claimed(entries, claim));
  }

  private Group.Claim claimOptions(Arguments args, int first, long minIdleMillis) {
    long now = streams.context().nowMillis();
    long idleMillis = 0;
    long deliveries = -1;
    boolean justId = false;
    for (int i = first; i < args.size(); i++) {
      boolean more = i + 1 < args.size();
      if (args.is(i, "justid")) {
        justId = true;
      } else if (more && args.is(i, "idle")) {
        idleMillis = args.integer(++i, "ERR Invalid IDLE option argument for XCLAIM");
      } else if (more && args.is(i, "time")) {
        idleMillis = now - args.integer(++i, "ERR Invalid TIME option argument for XCLAIM");
      } else if (more && args.is(i, "retrycount")) {
        deliveries = args.integer(++i, "ERR Invalid RETRYCOUNT option argument for XCLAIM");
      } else if (args.is(i, "force") || args.is(i, "lastid")) {
        throw new RedisError(
            "ERR BlipMQ's XCLAIM has no FORCE and no LASTID; it claims only pending entries");
      } else {
        throw new RedisError("ERR Unrecognized XCLAIM option '" + args.shown(i) + "'");
      }
    }
    idleMillis = idleMillis < 0 || idleMillis > now ? 0 : idleMillis;
    return new Group.Claim(consumerName(args, 3), minIdleMillis, idleMillis, deliveries, !justId);
  }

  private static Reply claimed(List<Entry> entries, Group.Claim claim) {
    return claim.counts() ? Entries.array(entries) : ids(entries.stream().map(Entry::id).toList());
  }

  Reply autoClaim(Client client, Arguments args) {
    long minIdleMillis = args.integer(4, "ERR Invalid min-idle-time argument for XAUTOCLAIM");
    StreamId start = StreamIds.parseStart(args, 5);
    long count = 100;
    boolean justId = false;
    for (int i = 6; i < args.size(); i++) {
      if (args.is(i, "count") && i + 1 < args.size()) {
        count = args.integer(++i, "ERR COUNT must be > 0");
        if (count < 1 || count > MAX_AUTOCLAIM_COUNT) {
          throw new RedisError("ERR COUNT must be > 0");
        }
      } else if (args.is(i, "justid")) {
        justId = true;
      } else {
        throw RedisError.syntax();
      }
    }
    var claim = new Group.Claim(consumerName(args, 3), minIdleMillis, 0, -1, !justId);
    Group group = group(client, args);
    Group.Claimed done = group.claimFrom(claim, start, count, streams.replyBudget());
    Reply reply =
        out -> {
          out.array(3).bulk(done.next().toString());
          claimed(done.entries(), claim).write(out);
          ids(done.deleted()).write(out);
        };
    return StreamCommands.afterLeasesRecorded(client, group, reply);
  }
}
