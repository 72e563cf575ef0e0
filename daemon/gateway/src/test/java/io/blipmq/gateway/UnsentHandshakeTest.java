package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A WebSocket is used while the answer to its handshake still waits for the socket. */
final class UnsentHandshakeTest {
  private static final String HANDSHAKE =
      """
      GET /ws HTTP/1.1\r
      Host: localhost\r
      Connection: Upgrade\r
      Upgrade: websocket\r
      Sec-WebSocket-Version: 13\r
      Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
      \r
      """;

  private static final class FullSocket extends ChannelOutboundHandlerAdapter {
    @Override
    public void flush(ChannelHandlerContext ctx) {}
  }

  @Test
  void framesFollowTheAnswer() {
    try (RunningGateway running = RunningGateway.start()) {
      EmbeddedChannel channel = connect(running);
      channel.pipeline().addFirst(new FullSocket());
      String command = "{\"command\":\"subscribe\",\"topic\":\"t\"}";
      String frame = "\u0081" + (char) (0x80 | command.length()) + "\0\0\0\0" + command;

      channel.writeInbound(Unpooled.copiedBuffer(HANDSHAKE, ISO_8859_1));
      channel.writeInbound(Unpooled.copiedBuffer(frame, ISO_8859_1));
      channel.pipeline().remove(FullSocket.class);
      channel.flush();

      StringBuilder sent = new StringBuilder();
      for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
        sent.append(next.toString(ISO_8859_1));
        next.release();
      }
      assertThat(sent)
          .startsWith("HTTP/1.1 101 ")
          .endsWith("\r\n\r\n\u0081\u0011{\"success\": true}");
      assertThat(channel.isOpen()).isTrue();
      channel.finishAndReleaseAll();
    }
  }

  private static EmbeddedChannel connect(RunningGateway running) {
    GatewayConfig config =
        GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    GatewayStats stats = new GatewayStats();
    GatewayServices services =
        new GatewayServices(
            running::broker,
            Authenticator.OPEN,
            config.limits(),
            stats,
            new BufferMemory(config.limits().bufferBytes(), stats),
            new Connections(1, false, stats),
            config.serverName(),
            new AtomicBoolean());
    Protocols protocols = Protocols.all(config, List.of());
    protocols.open(services);
    Listener listener = config.listeners().getFirst();
    return new EmbeddedChannel(
        ConnectionInitializer.of(config, services, listener, protocols.of(listener), null, false));
  }
}
