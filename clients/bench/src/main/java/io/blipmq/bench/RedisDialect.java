package io.blipmq.bench;

import io.blipmq.api.BlipException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Redis pub/sub. QoS 1 appends to streams instead, and has no subscribers. */
final class RedisDialect extends TextDialect {
  RedisDialect(Plan plan) {
    super(plan, 6379);
    if (confirms() && plan.shape().subscribers() > 0) {
      throw new BlipException.InvalidRequest(
          "at QoS 1 the benchmark publishes to Redis with XADD and does not read the"
              + " streams; use --subscribers 0, or --qos 0");
    }
  }

  private static String command(List<String> words) {
    StringBuilder text = new StringBuilder("*" + words.size() + "\r\n");
    words.forEach(
        word -> text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n"));
    return text.toString();
  }

  @Override
  void open(LoadConnection loadConnection, int index) throws IOException {
    if (loadConnection instanceof LoadSubscriber) {
      List<String> subscribe = new ArrayList<>(topics());
      subscribe.addFirst("SUBSCRIBE");
      loadConnection.ask(bytes(command(subscribe)), topics().size());
    } else if (!confirms()) {
      // Redis replies to each PUBLISH unless replies are turned off.
      loadConnection.ask(bytes(command(List.of("CLIENT", "REPLY", "OFF"))), 0);
    }
  }

  @Override
  void end() throws IOException {
    if (confirms()) {
      List<String> delete = new ArrayList<>(topics());
      delete.addFirst("DEL");
      try (LoadConnection loadConnection = new LoadConnection(this, 1 << 10)) {
        loadConnection.ask(bytes(command(delete)), 1);
      }
    }
  }

  @Override
  byte[] packet(int publisher, String topic) {
    // Redis assigns the entry's id. The entry has one field, named p.
    String whole =
        command(confirms() ? List.of("XADD", topic, "*", "p", "") : List.of("PUBLISH", topic, ""));
    String head = whole.substring(0, whole.length() - "0\r\n\r\n".length());
    return packet(head + plan().shape().messageBytes() + "\r\n");
  }

  @Override
  void parse(ByteBuffer in, LoadConnection from) throws IOException {
    int start = in.position();
    int next = one(in, start, from);
    while (next > 0) {
      start = next;
      next = one(in, start, from);
    }
    in.position(start);
  }

  /**
   * Consumes one reply: an array or a single element. No command used here returns nested arrays.
   *
   * @return the index of the next reply; 0 if this one is incomplete
   */
  private static int one(ByteBuffer in, int start, LoadConnection from) throws IOException {
    int end = lineEnd(in, start);
    if (end < 0) {
      return 0;
    }
    int elements = 1;
    int at = start;
    if (in.get(start) == '*') {
      elements = number(in, end);
      at = end + LINE_END;
    }
    int payload = 0;
    for (int i = 0; i < elements; i++) {
      end = lineEnd(in, at);
      if (end < 0) {
        return 0;
      }
      payload = end + LINE_END;
      switch (in.get(at)) {
        case '$' -> at = payload + number(in, end) + LINE_END;
        case ':', '+' -> {
          at = payload;
          payload = 0;
        }
        default -> throw new ProtocolException("Redis says " + text(in, at, end));
      }
      if (at > in.limit()) {
        return 0;
      }
    }
    if (payload > 0 && from instanceof LoadSubscriber loadSubscriber) {
      loadSubscriber.arrived(in, payload);
    } else {
      from.answered();
    }
    return at;
  }
}
