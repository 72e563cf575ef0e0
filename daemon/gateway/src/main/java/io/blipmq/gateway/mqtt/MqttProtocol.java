package io.blipmq.gateway.mqtt;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** MQTT 3.1, 3.1.1 and 5. One for each gateway. */
public final class MqttProtocol implements Protocol {
  private static final int FIRST_BYTE = PacketDescriptor.CONNECT << 4;

  private static final int MAX_LENGTH_BYTES = 4;

  private final MqttConfig config;
  private volatile @Nullable MqttContext mqttContext;

  public MqttProtocol(MqttConfig config) {
    this.config = config;
  }

  @Override
  public String name() {
    return "mqtt";
  }

  /** CONNECT is the first packet, and has no flags [MQTT-3.1.0-1]. */
  @Override
  public Match match(ByteBuf first) {
    return Match.of(first.getUnsignedByte(first.readerIndex()) == FIRST_BYTE);
  }

  /** Reads only the version from CONNECT. An MQTT 5 client is told the leader's address. */
  @Override
  public boolean redirect(ByteBuf first, Optional<String> leader, ByteBuf out) {
    int length = first.readerIndex() + 1;
    int name = length;
    while (name < first.writerIndex() && first.getByte(name) < 0) {
      name++;
    }
    name++;
    if (name + Short.BYTES > first.writerIndex()) {
      return name - length > MAX_LENGTH_BYTES;
    }
    int version = name + Short.BYTES + first.getUnsignedShort(name);
    if (version >= first.writerIndex()) {
      return version - first.readerIndex() >= MAX_FIRST_BYTES;
    }
    PacketEncoder.redirect(out, first.getByte(version), leader);
    return true;
  }

  @Override
  public void open(GatewayServices services) {
    mqttContext = MqttContext.open(services, config);
  }

  /** Returns the administration of sessions, which works once the protocol is open. */
  public MqttAdministration administration() {
    return new SessionAdministration(this::context);
  }

  private MqttContext context() {
    MqttContext shared = mqttContext;
    if (shared == null) {
      throw new IllegalStateException("not open");
    }
    return shared;
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    return new MqttConnection(context(), services);
  }
}
