package io.blipmq.gateway.redis.stream;

import io.blipmq.api.Message;
import io.blipmq.core.keyspace.Entry;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.resp.Reply;
import io.blipmq.gateway.redis.resp.RespWriter;
import java.util.List;

/** Writes stream entries as replies. Stateless. */
final class Entries {
  /** The entries of one key in the reply to XREAD or XREADGROUP. */
  record OfKey(Key key, List<Entry> entries) {}

  private Entries() {}

  static void write(Entry entry, RespWriter out) {
    out.array(2).bulk(entry.id().toString());
    Message message = entry.message();
    if (message == null) {
      out.nullArray();
    } else {
      Fields.write(message, out);
    }
  }

  /** Returns the first of the entries, or a null if there is none. */
  static Reply first(List<Entry> entries) {
    return entries.isEmpty() ? Reply.NULL : out -> write(entries.getFirst(), out);
  }

  static Reply array(List<Entry> entries) {
    return out -> {
      out.array(entries.size());
      entries.forEach(entry -> write(entry, out));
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
