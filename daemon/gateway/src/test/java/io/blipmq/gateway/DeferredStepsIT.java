package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.testkit.tls.CertificateFiles;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which expensive steps wait for their turn. */
final class DeferredStepsIT {
  /** Returns whether a client is answered that has hung up before its request is read. */
  private static boolean isAnsweredAfterHangUp(
      UnaryOperator<GatewayConfig> configure, byte[] request) throws IOException {
    Transport real = Transport.best();
    var balance = new TlsCostIT.HeldBalance(new Semaphore(1_000));
    var held = new Transport(real.handlers(), real.listener(), _ -> balance);
    try (RunningGateway server = RunningGateway.start(configure, held)) {
      balance.places().drainPermits();
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
        socket.getOutputStream().write(request);
        socket.shutdownOutput();
        balance.places().release(1_000);
        return socket.getInputStream().read() >= 0;
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"10000, false", "100, true"})
  void aHelloWaitsUnlessTheBrokerIsNearlyFull(int places, boolean answered, @TempDir Path folder)
      throws Exception {
    CertificateFiles files = CertificateFiles.make(folder, "a.example", "EC");
    var tls = new TlsConfig(List.of(files.certificate()), List.of(files.key()), Optional.empty());
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);

    assertThat(
            isAnsweredAfterHangUp(
                config -> config.withTls(tls).withMaxConnections(places),
                Arrays.copyOf(hello.array(), hello.position())))
        .isEqualTo(answered);
  }

  @Test
  void nettyDoesNotLimitTheWaitOfAHello() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(false);
    var channel = new EmbeddedChannel();
    var memory = new BufferMemory(100_000, new GatewayStats());
    channel.pipeline().addLast(new CountedTlsHandler(engine, memory, channel, true));

    channel.advanceTimeBy(1, TimeUnit.HOURS);
    channel.runPendingTasks();

    assertThat(channel.isOpen()).isTrue();
    channel.finishAndReleaseAll();
  }
}
