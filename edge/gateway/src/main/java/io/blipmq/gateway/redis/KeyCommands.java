package io.blipmq.gateway.redis;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.TopicStats;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.redis.channel.Channels;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.DataType;
import io.blipmq.gateway.redis.command.Glob;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.list.Lists;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The commands for keys of any type. */
final class KeyCommands {
  private static final String NONE = "none";

  private final Keyspace keys;
  private final Lists lists;

  KeyCommands(Keyspace keys, Lists lists) {
    this.keys = keys;
    this.lists = lists;
  }

  List<Command> all() {
    return List.of(
        Command.of("del", -2, this::delete),
        Command.of("unlink", -2, this::delete),
        Command.of("exists", -2, this::exists),
        Command.of("type", 2, this::type),
        ConnectionCommands.command("scan", -2, this::scan));
  }

  /** Reports a topic of another protocol as a stream, because stream reads do not change it. */
  private String type(Key key) {
    DataType type = keys.typeOf(key);
    if (type != null) {
      return type.name();
    }
    BrokerTopic topic = lists.isList(key) ? null : keys.find(key);
    return topic != null && Keyspace.hasHistory(topic) ? "stream" : NONE;
  }

  private Reply type(Client client, Arguments args) {
    String type = type(visible(client, args).getFirst());
    return out -> out.status(type);
  }

  boolean exists(Key key) {
    return !type(key).equals(NONE);
  }

  private Reply exists(Client client, Arguments args) {
    return Reply.integer(visible(client, args).stream().filter(this::exists).count());
  }

  private static List<Key> visible(Client client, Arguments args) {
    List<Key> named = new ArrayList<>();
    for (int i = 1; i < args.size(); i++) {
      named.add(client.key(args.bytes(i)));
      Keyspace.checkVisible(client.access(), named.getLast());
    }
    return named;
  }

  private Reply delete(Client client, Arguments args) {
    List<Key> existing = visible(client, args).stream().filter(this::exists).toList();
    existing.forEach(key -> checkDelete(client, key));
    return delete(client, existing);
  }

  /** Throws NOPERM unless the client may delete a key that exists. */
  void checkDelete(Client client, Key key) {
    if (keys.typeOf(key) == null && keys.broker().hasTopic(key.topic())) {
      client.access().manage();
    }
    client.broker().checkDestroy(key.topic(), keys.ownGroups(key));
  }

  /** Deletes keys that have passed {@link #checkDelete}, and answers how many there were. */
  Reply delete(Client client, List<Key> existing) {
    existing.forEach(lists::beforeDeleting);
    Recording recording = new Recording(client);
    int deleted = 0;
    for (Key key : existing) {
      deleted += lists.deleteView(key, recording) || deleteTopic(client, key, recording) ? 1 : 0;
    }
    return recording.then(Reply.integer(deleted));
  }

  private boolean deleteTopic(Client client, Key key, Recording recording) {
    var recorded = recording.next();
    if (!client.broker().deleteTopic(key.topic(), keys.ownGroups(key), recorded)) {
      recorded.recorded();
      return false;
    }
    keys.types().forEach(type -> type.deleted(key));
    return true;
  }

  /** Answers all keys at once, as Redis may: COUNT is only a hint. */
  private Reply scan(RedisConnection connection, Arguments args) {
    if (!args.shown(1).matches("[0-9]{1,20}")) {
      throw new RedisError("ERR invalid cursor");
    }
    Predicate<Key> wanted = key -> true;
    for (int i = 2; i < args.size(); i += 2) {
      String value = args.latin1(i + 1);
      if (args.is(i, "match") && value.length() <= Glob.MAX_BYTES) {
        wanted =
            wanted.and(
                key -> Glob.matches(value, new String(key.name(), StandardCharsets.ISO_8859_1)));
      } else if (args.is(i, "type")) {
        wanted = wanted.and(key -> type(key).equalsIgnoreCase(value));
      } else if (!args.is(i, "count") || args.integer(i + 1) < 1) {
        throw RedisError.syntax();
      }
    }
    Predicate<Key> filter = wanted.and(this::exists);
    Access access = connection.access();
    int database = connection.database();
    return keys.offload(connection, () -> scan(access, database, filter));
  }

  private Reply scan(Access access, int database, Predicate<Key> wanted) {
    var permissions = access.principal().permissions();
    List<Key> found =
        Stream.concat(
                keys.broker().awakeTopics().stream().map(TopicStats::name), lists.views().stream())
            .filter(topic -> permissions.mayRead(topic) || permissions.mayPublish(topic))
            .filter(topic -> !topic.equals(Channels.TOPIC))
            .distinct()
            .flatMap(topic -> Key.ofTopic(database, topic).stream())
            .filter(wanted)
            .toList();
    if (found.stream().mapToLong(key -> key.name().length).sum() > keys.maxReplyBytes()) {
      throw RedisError.of(
          ErrorCode.TOO_LARGE, found.size() + " keys are too many for one reply; use MATCH");
    }
    return out -> {
      out.array(2).bulk("0").array(found.size());
      found.forEach(key -> out.bulk(key.name()));
    };
  }
}
