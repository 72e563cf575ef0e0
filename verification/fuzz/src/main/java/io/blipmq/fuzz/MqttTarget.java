package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.MqttPublishEncoder;
import io.blipmq.gateway.mqtt.packet.PacketDecoder;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketSplitter;
import io.blipmq.gateway.mqtt.packet.Properties;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The packets of one MQTT connection. The decoder throws only {@link MalformedPacketException}, a
 * PUBLISH survives encoding, and the pieces in which the bytes arrive make no difference.
 */
final class MqttTarget implements Target {
  private static final UnpooledByteBufAllocator HEAP = new UnpooledByteBufAllocator(false);

  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    return repository.hexLines(
        "daemon/gateway/src/test/resources/io/blipmq/gateway/mqtt/packet/corpus.txt");
  }

  @Override
  public boolean check(byte[] input) {
    List<Object> whole =
        Checks.bounded(input, () -> read(new PacketDecoder(), input, input.length));
    PacketDecoder decoder = new PacketDecoder();
    Checks.same(
        read(decoder, input, 1 + input.length % 7),
        whole,
        "a stream has the same packets however it is cut");
    if (whole.isEmpty() || !(whole.getFirst() instanceof ClientPacket.Connect)) {
      return false;
    }
    for (Object packet : whole) {
      if (packet instanceof ClientPacket.Publish publish) {
        byte[] encoded = encode(publish, decoder.version());
        Checks.same(
            read(decoder, encoded, encoded.length), List.of(publish), "PUBLISH survives encoding");
      }
    }
    return true;
  }

  /** Returns the packets, followed by the error if there is one. */
  private static List<Object> read(PacketDecoder decoder, byte[] input, int step) {
    List<Object> seen = new ArrayList<>();
    try (PacketSplitter splitter = new PacketSplitter(HEAP, PacketDescriptor.MAX_LENGTH)) {
      for (int from = 0; from < input.length; from += step) {
        splitter.feed(
            Unpooled.wrappedBuffer(input, from, Math.min(step, input.length - from)),
            (first, body) -> seen.add(decoder.decode(first, body)));
      }
    } catch (MalformedPacketException e) {
      Checks.that(ReasonCode.isError(e.reasonCode()), "an error has an error's reason code");
      seen.add(e.text());
    }
    return seen;
  }

  private static byte[] encode(ClientPacket.Publish publish, int version) {
    Properties properties = publish.properties();
    MqttPublishEncoder encoder = new MqttPublishEncoder();
    encoder.begin(version);
    encoder.payloadFormat(properties.payloadFormat());
    encoder.expirySeconds(properties.messageExpirySeconds());
    encoder.contentType(properties.contentType());
    encoder.response(properties.responseTopic(), properties.correlationData());
    encoder.alias(properties.topicAlias());
    encoder.userProperties(properties.userProperties());
    int flags = (publish.dup() ? 8 : 0) | publish.qos() << 1 | (publish.retain() ? 1 : 0);
    byte[] topic = publish.topic().getBytes(UTF_8);
    byte[] payload = publish.payload();
    ByteBuf out = Unpooled.buffer();
    encoder.encode(out, flags, topic, publish.packetId(), payload.length).put(payload);
    byte[] encoded = new byte[(int) encoder.bytes(topic.length, publish.qos(), payload.length)];
    Checks.that(encoded.length == out.readableBytes(), "PUBLISH has its predicted size");
    out.readBytes(encoded);
    return encoded;
  }
}
