package io.blipmq.gateway.redis.resp;

/** The answer to a command. Written once, in command order, on the connection's event loop. */
@FunctionalInterface
public interface Reply {
  Reply OK = out -> out.status("OK");
  Reply NULL = RespWriter::nullBulk;
  Reply NULL_ARRAY = RespWriter::nullArray;
  Reply EMPTY_ARRAY = out -> out.array(0);

  /** Writes the reply; must not throw. */
  void write(RespWriter out);

  static Reply integer(long value) {
    return out -> out.integer(value);
  }
}
