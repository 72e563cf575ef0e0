package io.blipmq.gateway.redis.stream;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.access.Completion;
import io.blipmq.core.keyspace.Group;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import org.jspecify.annotations.Nullable;

/** XGROUP. On event loops. */
record GroupCommands(StreamCommands streams) {

  Reply run(Client client, Arguments args) {
    String subcommand = args.word(1);
    boolean fits =
        switch (subcommand) {
          case "create", "setid" -> args.size() >= 5;
          case "destroy" -> args.size() == 4;
          case "createconsumer", "delconsumer" -> args.size() == 5;
          default -> throw unknown(args, "CREATE, SETID, DESTROY, CREATECONSUMER and DELCONSUMER");
        };
    if (!fits) {
      throw RedisError.arity("xgroup|" + subcommand);
    }
    boolean creates = subcommand.equals("create");
    boolean makesStream = options(args, creates);
    Stream stream = streams.find(client, args.bytes(2));
    if (stream == null && !makesStream) {
      throw new RedisError(
          "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want"
              + " to use the MKSTREAM option to create an empty stream automatically.");
    }
    if (creates || stream == null) {
      return create(client, stream, args);
    }
    Group group = stream.group(client.caller(), GroupNames.name(args.bytes(3)));
    if (subcommand.equals("destroy")) {
      return group == null
          ? streams.nothingRemoved(client, args.bytes(2))
          : destroy(client, stream, group);
    }
    if (group == null) {
      throw noGroup(args);
    }
    if (subcommand.equals("setid")) {
      return move(client, stream, group, id(args, true));
    }
    String consumer = PendingCommands.consumerName(args, 4);
    return subcommand.equals("createconsumer")
        ? Reply.integer(group.createConsumer(consumer) ? 1 : 0)
        : Reply.integer(group.deleteConsumer(consumer));
  }

  /** Checks the options; returns whether MKSTREAM is among them. */
  private static boolean options(Arguments args, boolean creates) {
    boolean makesStream = false;
    for (int i = 5; i < args.size(); i++) {
      if (creates && args.is(i, "mkstream")) {
        makesStream = true;
      } else if (!args.is(i, "entriesread") || i + 1 == args.size()) {
        throw wrongOptions(args);
      } else if (args.integer(++i) < -1) {
        // ENTRIESREAD is only validated. Redis needs it to estimate the lag, which the engine
        // counts.
        throw new RedisError("ERR value for ENTRIESREAD must be positive or -1");
      }
    }
    return makesStream;
  }

  static RedisError unknown(Arguments args, String known) {
    return new RedisError(
        "ERR unknown subcommand '%s'. BlipMQ has %s.".formatted(args.shown(1), known));
  }

  static RedisError wrongOptions(Arguments args) {
    return new RedisError(
        "ERR unknown subcommand or wrong number of arguments for '%s'. Try %s HELP."
            .formatted(args.shown(1), args.is(0, "xinfo") ? "XINFO" : "XGROUP"));
  }

  /** Returns the error for a missing group, for a subcommand followed by the key and the group. */
  static RedisError noGroup(Arguments args) {
    return new RedisError(
        "NOGROUP No such consumer group '%s' for key name '%s'"
            .formatted(args.shown(3), args.shown(2)));
  }

  /** Parses the ID argument; returns null for {@code $}, the end of the stream. */
  private static @Nullable StreamId id(Arguments args, boolean bounds) {
    if (args.is(4, "$")) {
      return null;
    }
    return bounds && args.is(4, "-") ? StreamId.MIN : StreamIds.parse(args, 4);
  }

  /** Refuses a future ID, because a group's position is an offset that already exists. */
  private void refuseFuture(@Nullable StreamId id, @Nullable Stream stream) {
    long now = streams.context().nowMillis();
    long latest = stream == null ? now : Math.max(now, stream.reader().lastStampMillis());
    if (id != null && Long.compareUnsigned(id.millis(), latest) > 0) {
      throw new RedisError(
          "ERR a group cannot start at " + id + ", which is in the future; use $ for the end");
    }
  }

  private Reply create(Client client, @Nullable Stream existing, Arguments args) {
    StreamId id = id(args, false);
    refuseFuture(id, existing);
    String name = GroupNames.name(args.bytes(3));
    // Refuses a name that is too long, before anything is created.
    var ignored = SubscribeOptions.group(name);
    Stream stream =
        streams.engine().openForGroup(client.caller(), client.key(args.bytes(2)).topic(), name);
    PendingReply reply = client.pending();
    return streams.answer(
        client,
        () -> {
          if (!stream.createGroup(name, id, reply.whenRecorded(Reply.OK))) {
            throw new RedisError("BUSYGROUP Consumer Group name already exists");
          }
          return reply;
        });
  }

  private Reply move(Client client, Stream stream, Group group, @Nullable StreamId id) {
    refuseFuture(id, stream);
    PendingReply reply = client.pending();
    return streams.answer(
        client,
        () -> {
          stream.seek(group, id, reply.whenRecorded(Reply.OK));
          return reply;
        });
  }

  private Reply destroy(Client client, Stream stream, Group group) {
    PendingReply reply = client.pending();
    Completion recorded = reply.whenRecorded(Reply.integer(1));
    boolean deleted = streams.engine().deleteGroup(client.caller(), stream, group.name(), recorded);
    return deleted ? reply : Reply.integer(0);
  }
}
