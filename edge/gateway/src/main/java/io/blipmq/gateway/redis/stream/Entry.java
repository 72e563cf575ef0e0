package io.blipmq.gateway.redis.stream;

import io.blipmq.api.Message;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.resp.Reply;
import io.blipmq.gateway.redis.resp.RespWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stream entry in a reply.
 *
 * @param message null for a pending entry that has been deleted or trimmed
 */
record Entry(StreamId id, @Nullable Message message) implements Reply {
  /** The entries of one key in the reply to XREAD or XREADGROUP. */
  record OfKey(Key key, List<Entry> entries) {}

  long offset() {
    return id.sequence();
  }

  long memoryBytes() {
    return message == null ? 0 : message.memoryBytes();
  }

  @Override
  public void write(RespWriter out) {
    out.array(2).bulk(id.toString());
    if (message == null) {
      out.nullArray();
    } else {
      Fields.write(message, out);
    }
  }

  static Reply array(List<Entry> entries) {
    return out -> {
      out.array(entries.size());
      entries.forEach(entry -> entry.write(out));
    };
  }

  /** A map in RESP3, an array of pairs in RESP2. */
  static Reply byKey(List<OfKey> all) {
    return out -> {
      if (out.isResp3()) {
        out.map(all.size());
      } else {
        out.array(all.size());
      }
      for (OfKey one : all) {
        if (!out.isResp3()) {
          out.array(2);
        }
        array(one.entries()).write(out.bulk(one.key().name()));
      }
    };
  }
}
