package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.explain.Finding;
import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.testkit.tls.CertificateFiles;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which expensive steps wait for their turn. */
final class DeferredStepsIT {
  private static final int CLIENTS = 20;

  private final TlsCostIT.HeldBalance balance = new TlsCostIT.HeldBalance(new Semaphore(1_000));
  private final Transport held =
      new Transport(Transport.best().handlers(), Transport.best().listener(), _ -> balance);

  private Optional<Finding> storm = Optional.empty();

  /** Returns whether clients are answered that have hung up before their request is read. */
  private boolean isAnsweredAfterHangUp(UnaryOperator<GatewayConfig> configure, byte[] request)
      throws IOException {
    try (RunningGateway server = RunningGateway.start(configure, held)) {
      balance.places().drainPermits();
      List<Socket> sockets = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        sockets.add(new Socket(InetAddress.getLoopbackAddress(), server.port()));
        sockets.getLast().getOutputStream().write(request);
        sockets.getLast().shutdownOutput();
      }
      balance.places().release(1_000_000);
      boolean answered = false;
      for (Socket socket : sockets) {
        try (socket) {
          answered |= socket.getInputStream().read() >= 0;
        }
      }
      server.gateway().close();
      storm = server.gateway().stats().loginStorm().finding();
      return answered;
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
    assertThat(storm.filter(found -> found.why().contains(CLIENTS + " waited for a TLS")).isEmpty())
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

  /** Takes longer than any slice of a turn, so the clients that arrive together have to wait. */
  private static final class SlowKeys implements Authenticator {
    private static final long COST_NANOS = TimeUnit.MILLISECONDS.toNanos(60);

    volatile IntSupplier streams = () -> 0;
    volatile int streamsAtLastRequest;

    @Override
    public boolean required() {
      return true;
    }

    @Override
    public Optional<Principal> authenticate(String apiKey) {
      streamsAtLastRequest = streams.getAsInt();
      long began = System.nanoTime();
      while (System.nanoTime() - began < COST_NANOS) {
        Thread.onSpinWait();
      }
      return Optional.of(Principal.ANYONE);
    }
  }

  private static RawHttp follow(RunningGateway server, String lastId) {
    return RawHttp.connect(server.port())
        .send(
            "GET /api/v1/events?topics=t/%23 HTTP/1.0\r\nAccept: text/event-stream\r\n"
                + "Authorization: Bearer key\r\nLast-Event-ID: "
                + lastId
                + "\r\n\r\n");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyStreamsThatResumeLetTheNextClientOfACrowdGoFirst(boolean resumes) throws IOException {
    var keys = new SlowKeys();
    List<RawHttp> crowd = new ArrayList<>();
    try (RunningGateway server = RunningGateway.with(held, keys);
        RawHttp first = follow(server, "")) {
      keys.streams = () -> Math.toIntExact(server.broker().stats().subscriptions());
      assertThat(first.head()).contains("200 OK");
      String idLine = new BufferedReader(new InputStreamReader(first.in, UTF_8)).readLine();
      String bookmark = idLine.substring("id:".length()).strip();

      balance.places().drainPermits();
      for (int i = 0; i < 4; i++) {
        crowd.add(follow(server, resumes ? bookmark : ""));
      }
      balance.places().release(1_000);

      assertThat(crowd).allSatisfy(one -> assertThat(one.head()).contains("200 OK"));
      if (resumes) {
        assertThat(keys.streamsAtLastRequest).isLessThan(crowd.size());
      } else {
        assertThat(keys.streamsAtLastRequest).isEqualTo(crowd.size());
      }
    } finally {
      crowd.forEach(RawHttp::close);
    }
  }
}
