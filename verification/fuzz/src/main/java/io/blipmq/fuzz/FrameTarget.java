package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.Message;
import io.blipmq.wire.ClientFrameDecoder;
import io.blipmq.wire.ClientFrameEncoder;
import io.blipmq.wire.DeliverDecoder;
import io.blipmq.wire.DeliverEncoder;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.FrameSplitter;
import io.blipmq.wire.MalformedFrameException;
import io.blipmq.wire.PollFrameCodec;
import io.blipmq.wire.PublishDecoder;
import io.blipmq.wire.PublishEncoder;
import io.blipmq.wire.PublishHeader;
import io.blipmq.wire.ServerFrameDecoder;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Frames of the native protocol. An input is read as a frame's type and payload, and also as a
 * stream of frames. A decoder throws only {@link MalformedFrameException}, a decoded frame survives
 * encoding, and the pieces in which a stream arrives make no difference.
 */
final class FrameTarget implements Target {
  private static final UnpooledByteBufAllocator HEAP = new UnpooledByteBufAllocator(false);

  private record Publish(PublishHeader header, String topic, List<Message> messages) {}

  private record Delivery(long offset, int attempt, Message message) {}

  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    List<byte[]> seeds =
        new ArrayList<>(
            repository.hexLines("daemon/wire/src/test/resources/io/blipmq/wire/corpus.txt"));
    ByteBuf stream = Unpooled.buffer();
    for (byte[] frame : seeds) {
      stream.writeInt(frame.length + Long.BYTES).writeByte(frame[0]).writeLong(1);
      stream.writeBytes(frame, 1, frame.length - 1);
    }
    seeds.add(ByteBufUtil.getBytes(stream));
    for (String line :
        repository.lines("verification/compatibility/releases/98710328/frames.txt")) {
      if (line.matches("\\p{XDigit}{2} \\p{XDigit}{16} (\\p{XDigit}{2})++")) {
        seeds.add(HexFormat.of().parseHex(line.replaceFirst(" \\S+ ", "")));
      }
    }
    return seeds;
  }

  @Override
  public boolean check(byte[] input) {
    if (input.length == 0) {
      return false;
    }
    Checks.same(
        split(input, 1 + input.length % 7),
        Checks.bounded(input, () -> split(input, input.length)),
        "a stream has the same frames however it is cut");
    return switch (input[0] & 0xFF) {
      case FrameDescriptor.PUBLISH ->
          roundTrip(input, (_, in) -> publish(in), FrameTarget::encodePublish);
      case FrameDescriptor.DELIVER ->
          roundTrip(input, (_, in) -> deliveries(in), FrameTarget::encodeDeliveries);
      default -> checkOtherFrame(input);
    };
  }

  private static boolean checkOtherFrame(byte[] input) {
    read(input, PollFrameCodec::readPublish);
    read(input, PollFrameCodec::readSubscribe);
    read(input, PollFrameCodec::readAck);
    read(input, PollFrameCodec::readPoll);
    boolean fromClient =
        roundTrip(
            input,
            ClientFrameDecoder::decode,
            (out, frame) -> ClientFrameEncoder.encode(out, 1, frame));
    boolean fromServer =
        roundTrip(
            input,
            ServerFrameDecoder::decode,
            (out, frame) -> ServerFrameEncoder.encode(out, 1, frame));
    return fromClient || fromServer;
  }

  private static <T> boolean roundTrip(
      byte[] input, BiFunction<Integer, ByteBuf, T> decoder, BiConsumer<ByteBuf, T> encoder) {
    Optional<T> frame = read(input, payload -> decoder.apply(input[0] & 0xFF, payload));
    if (frame.isPresent()) {
      ByteBuf out = Unpooled.buffer();
      encoder.accept(out, frame.get());
      int type = out.getUnsignedByte(FrameDescriptor.TYPE_OFFSET);
      T again = decoder.apply(type, out.skipBytes(FrameDescriptor.PAYLOAD_OFFSET));
      Checks.same(again, frame.get(), "a frame survives encoding");
    }
    return frame.isPresent();
  }

  private static <T> Optional<T> read(byte[] input, Function<ByteBuf, T> decoder) {
    return Checks.bounded(
        input,
        () -> {
          try {
            return Optional.of(decoder.apply(Unpooled.wrappedBuffer(input).skipBytes(1)));
          } catch (MalformedFrameException e) {
            Checks.that(!e.text().isEmpty(), "an error has a text");
            return Optional.empty();
          }
        });
  }

  private static List<Object> split(byte[] input, int step) {
    List<Object> seen = new ArrayList<>();
    try (FrameSplitter splitter = new FrameSplitter(HEAP, FrameDescriptor.MAX_LENGTH)) {
      for (int from = 0; from < input.length; from += step) {
        splitter.feed(
            Unpooled.wrappedBuffer(input, from, Math.min(step, input.length - from)),
            (type, id, payload) -> seen.add(List.of(type, id, ByteBufUtil.getBytes(payload))));
      }
      seen.add(splitter.heldBytes());
    } catch (MalformedFrameException e) {
      seen.add(e.text());
    }
    return seen;
  }

  private static Publish publish(ByteBuf in) {
    PublishDecoder decoder = new PublishDecoder();
    return new Publish(decoder.header(in), decoder.topic(in), decoder.messages(in));
  }

  private static void encodePublish(ByteBuf out, Publish publish) {
    int start = PublishEncoder.begin(out, 1, publish.header(), publish.topic().getBytes(UTF_8));
    for (Message message : publish.messages()) {
      int at = out.writerIndex();
      PublishEncoder.append(out, message);
      String name = message.nameOrNull();
      if (name != null) {
        PublishEncoder.name(out, at, name);
      }
    }
    PublishEncoder.end(out, start, publish.messages().size());
  }

  private static List<Delivery> deliveries(ByteBuf in) {
    List<Delivery> deliveries = new ArrayList<>();
    DeliverDecoder.decode(
        in,
        new DeliverDecoder.Visitor() {
          @Override
          public void begin(int subscription, int cursor, int count) {
            Checks.that(count <= in.readableBytes(), "the payload can hold the announced count");
          }

          @Override
          public void delivery(long offset, int attempt, Message message) {
            deliveries.add(new Delivery(offset, attempt, message));
          }
        });
    return deliveries;
  }

  private static void encodeDeliveries(ByteBuf out, List<Delivery> deliveries) {
    int start = DeliverEncoder.begin(out, 1, 1);
    for (Delivery one : deliveries) {
      int at = out.writerIndex();
      DeliverEncoder.append(out, one.offset(), one.attempt(), one.message().qos(), one.message());
      String name = one.message().nameOrNull();
      if (name != null) {
        DeliverEncoder.name(out, at, name);
      }
    }
    DeliverEncoder.end(out, start, deliveries.size());
  }
}
