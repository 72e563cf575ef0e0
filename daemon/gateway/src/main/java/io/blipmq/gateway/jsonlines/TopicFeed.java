package io.blipmq.gateway.jsonlines;

import static io.blipmq.gateway.jsonlines.LineWriter.ascii;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Feed;
import io.blipmq.gateway.connection.FeedScheduler;
import io.blipmq.wire.Wtf8;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;

/** A subscription to one topic, which writes its messages as lines. On the connection's loop. */
final class TopicFeed extends Feed {
  private static final byte[] BEGIN = ascii("{\"command\": \"send\", \"topic\": \"");
  private static final byte[] MESSAGE = ascii("\", \"msg\": \"");
  private static final byte[] ALL = ascii("\", \"delivery\": \"all\"");
  private static final byte[] ONE = ascii("\", \"delivery\": \"one\"");
  private static final byte[] CACHED = ascii(", \"cache\": true");
  private static final byte[] UNCACHED = ascii(", \"cache\": false");
  private static final byte[] INDEX = ascii(", \"index\": ");
  private static final byte[] END = ascii("}\r\n");

  private final byte[] text;
  private final String topic;
  private final SingleDeliveries singles;
  private final long number;
  private final CacheEnd end;
  private final Consumer<BlipException> whenEnded;

  /**
   * Creates a feed without its consumer.
   *
   * @param text the client's name for the topic
   * @param topic the engine's name
   * @param number the subscriber's number in {@link SingleDeliveries}
   */
  TopicFeed(Wiring wiring, String text, String topic, long number, CacheEnd end) {
    super(wiring.scheduler());
    this.text = Wtf8.encode(text);
    this.topic = topic;
    this.singles = wiring.singles();
    this.number = number;
    this.end = end;
    this.whenEnded = wiring.whenEnded();
  }

  /**
   * The first offset of new messages; earlier ones come from the cache. It holds only in the topic
   * that stored the name then, because a pattern topic may take the name or give it back.
   */
  record CacheEnd(String storing, long offset) {}

  /** What all feeds of a connection share. */
  record Wiring(
      FeedScheduler scheduler, SingleDeliveries singles, Consumer<BlipException> whenEnded) {}

  long number() {
    return number;
  }

  String topic() {
    return topic;
  }

  @Override
  protected boolean write(
      ByteBuf out, DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    boolean one = SendCommand.isForOne(message);
    boolean isNew = offset >= end.offset() || !cursor.topic().equals(end.storing());
    boolean mine = one ? isMine(message, isNew) : isNew || !SendCommand.isUncached(message);
    if (mine) {
      int partitions = cursor.partitionCount();
      line(out, message, one, offset * partitions + cursor.partitionIndex());
    }
    return true;
  }

  private boolean isMine(Message message, boolean isNew) {
    if (number == SingleDeliveries.NOBODY) {
      return false;
    }
    long to = SendCommand.recipient(message);
    return to < 0 ? singles.take(topic, -to) : to == number && isNew;
  }

  private void line(ByteBuf out, Message message, boolean one, long index) {
    var json = new LineWriter(out);
    json.raw(BEGIN).text(text, 0, text.length).raw(MESSAGE);
    message.readPayload(json::text);
    json.raw(one ? ONE : ALL);
    if (SendCommand.header(message, SendCommand.CACHE) != null) {
      json.raw(SendCommand.isUncached(message) ? UNCACHED : CACHED);
    }
    json.raw(INDEX).value(index).raw(END);
  }

  @Override
  protected void ended(BlipException reason) {
    whenEnded.accept(reason);
  }
}
