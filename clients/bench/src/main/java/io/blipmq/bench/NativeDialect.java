package io.blipmq.bench;

import static io.blipmq.wire.FrameDescriptor.PAYLOAD_OFFSET;
import static io.blipmq.wire.FrameDescriptor.TYPE_OFFSET;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ClientFrameEncoder;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.PublishEncoder;
import io.blipmq.wire.PublishHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Version 2 of the native protocol, with one message per frame. docs/internals/protocol.md has the
 * layouts.
 */
final class NativeDialect extends Dialect {
  private static final PublishHeader PUBLISH =
      new PublishHeader(false, Durability.MEMORY, 0, 0, 0, true, Routing.byKey());

  /** The correlation id of requests that need a response. */
  private static final long ANSWER = 1;

  private static final int CREDIT = 16_384;

  /** The flags of a message for TTL, DELAY and CREATED, eight bytes each. */
  private static final int TIMES = 8 | 16 | 32;

  /** Whether topics are being deleted, so that a missing one is no error. */
  private boolean ending;

  NativeDialect(Plan plan) {
    super(plan, 7878);
  }

  private static byte[] frame(long correlationId, ClientFrame frame) {
    ByteBuf bytes = Unpooled.buffer();
    ClientFrameEncoder.encode(bytes, correlationId, frame);
    return ByteBufUtil.getBytes(bytes);
  }

  private QoS qos() {
    return confirms() ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE;
  }

  @Override
  void open(LoadConnection loadConnection, int index) throws IOException {
    loadConnection.ask(frame(ANSWER, new ClientFrame.Hello(FrameDescriptor.VERSION_PUSH)), 1);
    if (plan().apiKey().isPresent()) {
      loadConnection.ask(frame(ANSWER, new ClientFrame.Auth(plan().apiKey().get())), 1);
    }
    if (loadConnection instanceof LoadSubscriber) {
      SubscribeOptions options =
          SubscribeOptions.unnamed().withQos(qos()).withOverflow(OverflowPolicy.BLOCK);
      loadConnection.ask(
          frame(ANSWER, new ClientFrame.Subscribe(allTopics("+"), options, CREDIT, 0).withNames()),
          1);
    }
  }

  @Override
  void end() throws IOException {
    ending = true;
    try (LoadConnection loadConnection = new LoadConnection(this, 1 << 10)) {
      open(loadConnection, 0);
      for (String topic : topics()) {
        loadConnection.ask(frame(ANSWER, new ClientFrame.TopicDelete(topic)), 1);
      }
    }
  }

  @Override
  byte[] packet(int publisher, String topic) {
    ByteBuf bytes = Unpooled.buffer();
    byte[] name = topic.getBytes(StandardCharsets.UTF_8);
    int start = PublishEncoder.begin(bytes, confirms() ? ANSWER : 0, PUBLISH, name);
    int payload = plan().shape().messageBytes();
    bytes.writeByte(qos().level()).writeInt(payload).writeZero(payload);
    PublishEncoder.end(bytes, start, 1);
    return ByteBufUtil.getBytes(bytes);
  }

  @Override
  void parse(ByteBuffer in, LoadConnection from) throws IOException {
    int start = in.position();
    while (in.limit() - start >= PAYLOAD_OFFSET) {
      int end = start + TYPE_OFFSET + in.getInt(start);
      if (end > in.limit()) {
        break;
      }
      frame(in, start, end, from);
      start = end;
    }
    in.position(start);
  }

  private void frame(ByteBuffer in, int start, int end, LoadConnection from) throws IOException {
    int payload = start + PAYLOAD_OFFSET;
    int type = in.get(start + TYPE_OFFSET);
    switch (type) {
      case FrameDescriptor.DELIVER -> deliver(in, payload, (LoadSubscriber) from);
      case FrameDescriptor.CONFIRM -> {
        int code = in.getShort(payload + 2);
        if (code != 0) {
          throw refusal(code, "the broker refused a message");
        }
        from.answered();
      }
      case FrameDescriptor.WELCOME, FrameDescriptor.OK, FrameDescriptor.SUBSCRIBED ->
          from.answered();
      case FrameDescriptor.NACK, FrameDescriptor.GOODBYE, FrameDescriptor.CLOSED -> {
        if (!ending) {
          int code = type == FrameDescriptor.CLOSED ? payload + 4 : payload;
          throw refusal(in.getShort(code), TextDialect.text(in, code + 4, end));
        }
        from.answered();
      }
      case FrameDescriptor.PING ->
          begin(from.out(PAYLOAD_OFFSET), FrameDescriptor.PONG, 0)
              .putLong(in.getLong(start + FrameDescriptor.CORRELATION_OFFSET));
      default -> {
        // CURSOR and REVOKED do not matter to the generator.
      }
    }
  }

  private static BlipException refusal(int code, String text) {
    return BlipException.of(ErrorCode.of(code), text);
  }

  private static ByteBuffer begin(ByteBuffer out, int type, int payloadBytes) {
    return out.putInt(FrameDescriptor.MIN_LENGTH + payloadBytes).put((byte) type);
  }

  private void deliver(ByteBuffer in, int payload, LoadSubscriber to) {
    int subscription = in.getInt(payload);
    int count = in.getInt(payload + 8);
    int at = payload + 12;
    long offset = 0;
    for (int i = 0; i < count; i++) {
      offset = in.getLong(at);
      // Our messages have neither key nor headers; the broker adds the creation time.
      int extras = Integer.bitCount(in.get(at + 12) & TIMES) * Long.BYTES;
      int message = at + 17 + extras;
      to.arrived(in, message);
      at = message + in.getInt(at + 13);
    }
    if (confirms()) {
      begin(to.out(42), FrameDescriptor.ACK, 29)
          .putLong(0)
          .putInt(subscription)
          .put((byte) 1) // everything up to the last one
          .putInt(1)
          .putInt(in.getInt(payload + 4))
          .putLong(offset)
          .putLong(offset);
    }
    int more = to.useCredit(count, CREDIT / 2);
    if (more > 0) {
      begin(to.out(25), FrameDescriptor.CREDIT, 12)
          .putLong(0)
          .putInt(subscription)
          .putInt(more)
          .putInt(0);
    }
  }
}
