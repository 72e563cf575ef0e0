package io.blipmq.gateway.redis.stream;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.TopicLog;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.keyspace.Entry;
import io.blipmq.core.keyspace.EntryReader;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.core.keyspace.WrongType;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One XREAD. On its connection's event loop, which leaves the sources alone while a virtual thread
 * reads them from the journal.
 */
final class TailRead extends Wait {
  private final StreamCommands streams;
  private final Client client;
  private final Caller caller;
  private final long count;
  private final List<Source> sources = new ArrayList<>();
  private final List<Runnable> watches = new ArrayList<>();
  private boolean loading;

  /** The virtual thread's result; null until it has finished. */
  private volatile @Nullable Loaded loaded;

  private record Loaded(Optional<Reply> reply) {}

  /** A key and the position to read from. */
  private static final class Source {
    final Key key;

    /** Null for {@code $} and {@code +}, which begin at {@link #end}. */
    @Nullable StreamId after;

    @Nullable Stream stream;

    /** The end of the stream at the last read that found nothing. */
    long end;

    Source(Key key, @Nullable Stream stream) {
      this.key = key;
      this.stream = stream;
      this.end = stream == null ? 0 : stream.reader().end();
    }
  }

  private TailRead(StreamCommands streams, Client client, long count) {
    this.streams = streams;
    this.client = client;
    this.caller = client.caller();
    this.count = count;
  }

  static Reply run(StreamCommands streams, Client client, Arguments args) {
    ReadOptions options = ReadOptions.parse(args, false);
    TailRead read = new TailRead(streams, client, options.count());
    for (int i = 0; i < options.keys(); i++) {
      Key key = client.key(args.bytes(options.firstKey() + i));
      Source source = new Source(key, read.find(key));
      int id = options.idIndex(i);
      if (args.is(id, ">")) {
        throw new RedisError(
            "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group>"
                + " <consumer> option.");
      }
      boolean last = args.is(id, "+");
      source.end -= last ? 1 : 0;
      source.after = last || args.is(id, "$") ? null : StreamIds.parse(args, id);
      read.sources.add(source);
    }
    return client.block(read, options.blockMillis());
  }

  private @Nullable Stream find(Key key) {
    return streams.engine().find(caller, key.topic());
  }

  @Override
  public @Nullable Reply attempt(boolean expired) {
    Optional<Reply> reply;
    if (loading) {
      Loaded done = loaded;
      if (done == null) {
        return null;
      }
      loading = false;
      reply = done.reply();
    } else {
      try {
        reply = read();
      } catch (TopicLog.NotInMemory e) {
        load();
        return null;
      }
    }
    if (reply.isEmpty() && !expired) {
      watch();
      return null;
    }
    return reply.orElse(Reply.NULL_ARRAY);
  }

  private void load() {
    loading = true;
    loaded = null;
    var ignored =
        streams
            .context()
            .offload(
                client,
                () -> {
                  Optional<Reply> reply =
                      Optional.of(new RedisError("ERR the broker has failed; see its log"));
                  try {
                    reply = read();
                  } catch (BlipException | WrongType e) {
                    reply = Optional.of(RedisError.of(e));
                  } finally {
                    loaded = new Loaded(reply);
                    wake();
                  }
                  return Reply.OK;
                });
  }

  private Optional<Reply> read() {
    ReplyBudget budget = streams.replyBudget();
    List<Entries.OfKey> found = new ArrayList<>();
    for (Source source : sources) {
      List<Entry> entries = read(source, budget);
      if (!entries.isEmpty()) {
        found.add(new Entries.OfKey(source.key, entries));
      }
    }
    return found.isEmpty() ? Optional.empty() : Optional.of(Entries.byKey(found));
  }

  private List<Entry> read(Source source, ReplyBudget budget) {
    Stream stream = find(source.key);
    Stream before = source.stream;
    if (stream == null || before == null || stream.id() != before.id()) {
      source.end = 0;
    }
    source.stream = stream;
    if (stream == null) {
      return List.of();
    }
    EntryReader reader = stream.reader();
    long end = reader.end();
    long from =
        source.after != null ? reader.after(source.after) : Math.max(source.end, reader.first());
    List<Entry> entries = reader.forwards(from, end, count, budget, false);
    if (entries.isEmpty()) {
      source.end = end;
    } else {
      reader.markRead(entries);
    }
    return entries;
  }

  private void watch() {
    reserve(streams.context(), sources.stream().map(source -> source.key).toList());
    ended();
    for (Source source : sources) {
      Stream stream = source.stream;
      if (stream != null) {
        watches.add(stream.reader().watch(source.end, this::wake));
      } else {
        watches.add(streams.engine().watch(caller, source.key.topic(), this::wake));
        if (find(source.key) != null) {
          wake();
        }
      }
    }
  }

  @Override
  public void ended() {
    watches.forEach(Runnable::run);
    watches.clear();
  }
}
