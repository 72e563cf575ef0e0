package io.blipmq.gateway.redis.stream;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.subscription.ConsumerState.RecordedListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** XADD, XTRIM and XDEL. On event loops. */
record WriteCommands(Streams streams) {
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
    Key key = client.key(args.bytes(1));
    if (!streams.holds(key)) {
      client.access().publish(key.topic());
      if (!trim.creates() && streams.find(key) == null) {
        return Reply.NULL;
      }
      streams.keys().services().refuseIfGoingDown();
      streams.create(key);
    }
    // If the topic was deleted meanwhile, this creates it again.
    BrokerTopic topic = Streams.stamped(client.published(key));
    List<Message> message = List.of(Fields.message(args, trim.end() + 1));
    if (!trim.isSet()) {
      return client.append(topic, message, WriteCommands::id);
    }
    return client.append(
        topic,
        message,
        (offset, millis) ->
            trimmed(client, key, streams.of(topic), trim, new StreamId(millis, offset)));
  }

  private static Reply id(long offset, long millis) {
    return out -> out.bulk(millis + "-" + offset);
  }

  /**
   * Trims after an XADD. The entry is already stored, so a failure here does not fail the command.
   */
  private Reply trimmed(Client client, Key key, Stream stream, Trim trim, StreamId added) {
    Reply id = id(added.sequence(), added.millis());
    if (!trim.isDue(stream)) {
      return id;
    }
    BrokerAccess access;
    try {
      access = client.broker();
    } catch (BlipException.NotPermitted e) {
      // An XADD that is redone after a crash has no client, and so only adds.
      return id;
    }
    return streams.answer(
        client,
        () -> {
          try {
            long before = trim.offset(stream, added.sequence() + 1);
            if (before > stream.reader().first()
                && access.mayDestroy(key.topic(), streams.keys().ownGroups(key))) {
              stream.trim(before);
            }
          } catch (BlipException e) {
            // The next XADD trims instead.
          }
          return id;
        });
  }

  Reply trim(Client client, Arguments args) {
    Trim trim = Trim.parse(args, false);
    Key key = client.key(args.bytes(1));
    client.broker().checkDestroy(key.topic(), streams.keys().ownGroups(key));
    Stream stream = streams.find(key);
    if (stream == null) {
      return Reply.integer(0);
    }
    PendingReply reply = client.pending();
    return streams.answer(
        client,
        () -> {
          long count = stream.trim(trim.offset(stream, stream.reader().end()));
          RecordedListener answer = removed(client, key, "topic.purged", count, reply);
          streams.keys().broker().afterRecorded(key.topic(), answer);
          return reply;
        });
  }

  Reply delete(Client client, Arguments args) {
    Key key = client.key(args.bytes(1));
    client.broker().checkDestroy(key.topic(), streams.keys().ownGroups(key));
    if (streams.find(key) == null) {
      return Reply.integer(0);
    }
    List<StreamId> ids =
        IntStream.range(2, args.size()).mapToObj(i -> StreamId.parse(args, i)).toList();
    Stream stream = streams.of(streams.create(key));
    PendingReply reply = client.pending();
    return streams.answer(
        client,
        () -> {
          Recorded recorded = new Recorded();
          int count = stream.delete(ids.stream().filter(stream.reader()::has).toList(), recorded);
          if (count == 0) {
            return Reply.integer(0);
          }
          // Not audited: workers send it after each entry, which would drown the audit trail.
          recorded.tell(reply.whenRecorded(Reply.integer(count)));
          return reply;
        });
  }

  /** Answers with the number of entries that are gone, and audits it unless there are none. */
  private static RecordedListener removed(
      Client client, Key key, String action, long count, PendingReply reply) {
    RecordedListener answer = reply.whenRecorded(Reply.integer(count));
    var event = new AuditEvent(action, key.topic(), Map.of("messages", count));
    return count > 0 ? client.audited(event, answer) : answer;
  }

  private static final class Recorded extends CompletableFuture<Durability>
      implements MessageLog.AppendListener {
    void tell(RecordedListener listener) {
      var ignored =
          whenComplete((done, failure) -> {
            if (failure instanceof BlipException reason) {
              listener.failed(reason);
            } else {
              listener.recorded();
            }
          });
    }

    @Override
    public void appended(Durability durability) {
      complete(durability);
    }

    @Override
    public void failed(BlipException reason) {
      completeExceptionally(reason);
    }
  }
}
