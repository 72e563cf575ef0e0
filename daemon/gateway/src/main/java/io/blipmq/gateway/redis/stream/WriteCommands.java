package io.blipmq.gateway.redis.stream;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.keyspace.StreamEraser;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.core.keyspace.TrimRule;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** XADD, XTRIM and XDEL. On event loops. */
record WriteCommands(StreamCommands streams) {
  Reply add(Client client, Arguments args) {
    Trim trim = Trim.parse(args, true);
    int values = args.size() - trim.end() - 1;
    if (values < 2 || values % 2 != 0) {
      throw RedisError.arity("xadd");
    }
    if (!Trim.isStar(args.bytes(trim.end()))) {
      throw new RedisError(
          "ERR BlipMQ assigns the IDs of entries itself; use * in place of "
              + args.shown(trim.end()));
    }
    String key = client.key(args.bytes(1)).topic();
    BrokerTopic topic = streams.engine().toAppend(client, key, trim.creates());
    if (topic == null) {
      return Reply.NULL;
    }
    List<Message> message = List.of(Fields.message(args, trim.end() + 1));
    if (!trim.isSet()) {
      return client.append(topic, message, WriteCommands::id);
    }
    return client.append(
        topic,
        message,
        new Client.Appended() {
          @Override
          public Reply reply(long offset, long millis) {
            return trimmed(client, topic, trim.rule(), offset + 1, id(offset, millis));
          }

          // This trim may be the only one that the stream gets, and so the only way to free space.
          @Override
          public Reply refused(RedisError error) {
            return error.code() == ErrorCode.STORAGE_FULL
                ? trimmed(client, topic, trim.rule(), topic.endOffset(0), error)
                : error;
          }
        });
  }

  private static Reply id(long offset, long millis) {
    return out -> out.bulk(millis + "-" + offset);
  }

  /** Trims after an XADD that has left the stream with this end, and returns the XADD's reply. */
  private Reply trimmed(Client client, BrokerTopic topic, TrimRule rule, long end, Reply reply) {
    if (!streams.engine().isTrimDue(topic, rule)) {
      return reply;
    }
    Caller caller;
    try {
      caller = client.caller();
    } catch (BlipException.NotPermitted e) {
      // An XADD that is redone after a crash has no client, and so only adds.
      return reply;
    }
    return streams.answer(
        client,
        () -> {
          streams.engine().trimAfterAppend(caller, topic, rule, end);
          return reply;
        });
  }

  private @Nullable StreamEraser eraser(Client client, Arguments args) {
    return streams.engine().eraser(client.caller(), client.key(args.bytes(1)).topic());
  }

  Reply trim(Client client, Arguments args) {
    TrimRule rule = Trim.parse(args, false).rule();
    StreamEraser eraser = eraser(client, args);
    if (eraser == null) {
      return streams.nothingRemoved(client, args.bytes(1));
    }
    Recording recording = new Recording(client);
    return streams.answer(
        client, () -> recording.then(Reply.integer(eraser.trim(rule, recording::next))));
  }

  Reply delete(Client client, Arguments args) {
    StreamEraser found = eraser(client, args);
    if (found == null) {
      return streams.nothingRemoved(client, args.bytes(1));
    }
    List<StreamId> ids =
        IntStream.range(2, args.size()).mapToObj(i -> StreamIds.parse(args, i)).toList();
    StreamEraser eraser = found.stamped();
    Recording recording = new Recording(client);
    String key = client.key(args.bytes(1)).topic();
    return streams.answer(
        client,
        () -> {
          int count = eraser.delete(ids, recording::next);
          return count == 0
              ? recording.nothingRemoved(streams.keys(), key)
              : recording.then(Reply.integer(count));
        });
  }
}
