package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.balance.LoopBalance;
import io.blipmq.testkit.tls.CertificateFiles;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The work and the memory that a TLS client can cause. */
final class TlsCostIT {
  private static final int HANDSHAKE_RECORD = 0x16;

  private TlsConfig tls;

  @BeforeEach
  void makeCertificate(@TempDir Path folder) {
    CertificateFiles files = CertificateFiles.make(folder, "a.example", "EC");
    tls = new TlsConfig(List.of(files.certificate()), List.of(files.key()), Optional.empty());
  }

  @Test
  void readingTheKeyTakesOneRound() throws Exception {
    var stored = new ByteArrayOutputStream();
    CertificateSelector.store(Tls.identities(tls)).store(stored, new char[0]);

    // The key comes first. PBKDF2's identifier is followed by a salt and the number of rounds.
    String parameters =
        HexFormat.of().formatHex(stored.toByteArray()).split("2a864886f70d01050c30..04", -1)[1];
    int saltBytes = HexFormat.fromHexDigits(parameters, 0, 2);
    assertThat(parameters.substring(2 + 2 * saltBytes)).startsWith("020101");
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void answersAHelloUnlessTheClientHasGivenUp(boolean jdk, boolean givesUp) throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    Transport real = jdk ? Transport.jdk() : Transport.best();
    var balance = new HeldBalance(new Semaphore(1_000));
    var held = new Transport(real.handlers(), real.listener(), _ -> balance);
    try (RunningGateway server = RunningGateway.start(config -> config.withTls(tls), held)) {
      balance.places().drainPermits();
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
        socket.getOutputStream().write(hello.array(), 0, hello.position());
        if (givesUp) {
          socket.shutdownOutput();
        }
        balance.places().release(1_000);

        assertThat(socket.getInputStream().read()).isEqualTo(givesUp ? -1 : HANDSHAKE_RECORD);
      }
    }
  }

  /** Keeps a new connection from its event loop until there is a permit. */
  record HeldBalance(Semaphore places) implements LoopBalance {
    @Override
    public long windowNanos() {
      return Long.MAX_VALUE;
    }

    @Override
    public int place(long nowNanos) {
      places.acquireUninterruptibly();
      return 0;
    }

    @Override
    public Move measured(Work work) {
      return new Move(work.loop(), 0);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 100000", "false, 0"})
  void closesAClientThatUpdatesKeysOnlyIfItNeverReads(boolean reads, int lagBytes)
      throws Exception {
    var stats = new GatewayStats();
    var server = new SlowSocket();
    SSLEngine engine =
        Tls.open(tls, List.of("mqtt"), Duration.ZERO).context().newEngine(server.alloc());
    var memory = new BufferMemory(100_000, stats);
    server
        .pipeline()
        .addLast(new CountedTlsHandler(engine, memory, server, true), new TlsFailures(stats));
    SslHandler peer =
        SslContextBuilder.forClient()
            .trustManager(tls.certificates().getFirst().toFile())
            .build()
            .newHandler(server.alloc(), "a.example", 1);
    var client = new EmbeddedChannel(peer);
    for (int flight = 0; flight < 3; flight++) {
      carry(client, server);
      carry(server, client);
    }
    assertThat(peer.handshakeFuture().isSuccess()).isTrue();
    server.lagBytes = lagBytes;
    if (!reads) {
      server.pipeline().addFirst(new FullSocket());
    }

    for (int i = 0; i < 2_000 && server.isOpen(); i++) {
      var ignored = server.writeAndFlush(Unpooled.wrappedBuffer(new byte[lagBytes / 100]));
      peer.engine().beginHandshake();
      client.writeOutbound(Unpooled.wrappedBuffer(new byte[1]));
      carry(client, server);
      carry(server, client);
    }

    assertThat(server.isOpen()).isEqualTo(reads);
    server.finishAndReleaseAll();
    client.finishAndReleaseAll();
  }

  private static void carry(EmbeddedChannel from, EmbeddedChannel to) {
    while (to.isOpen() && from.readOutbound() instanceof ByteBuf bytes) {
      to.writeInbound(bytes);
    }
  }

  /** A connection whose peer reads, but stays behind. */
  private static final class SlowSocket extends EmbeddedChannel {
    int lagBytes;

    @Override
    protected void doWrite(ChannelOutboundBuffer unsent) {
      while (unsent.totalPendingWriteBytes() > lagBytes
          && unsent.current() instanceof ByteBuf first) {
        handleOutboundMessage(first.retain());
        unsent.remove();
      }
    }
  }

  private static final class FullSocket extends ChannelOutboundHandlerAdapter {
    @Override
    public void flush(ChannelHandlerContext ctx) {}
  }
}
