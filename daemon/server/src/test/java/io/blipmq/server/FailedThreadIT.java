package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.server.config.EmbeddedConfig;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a daemon and an embedded server do when a thread fails. */
@Tag("expects:thread_failed")
final class FailedThreadIT {

  @TempDir Path folder;

  enum Fault {
    EXCEPTION,
    ERROR;

    static final String TEXT = "an injected fault";

    void raise() {
      if (this == ERROR) {
        throw new InternalError(TEXT);
      }
      throw new IllegalStateException(TEXT);
    }
  }

  /** Fails a thread in a running daemon, once its input ends. */
  static void injectIfAsked() {
    String kind = System.getenv("INJECTED_THREAD");
    if (kind == null) {
      return;
    }
    Runnable failing =
        () -> {
          try {
            var ignored = System.in.read();
          } catch (IOException e) {
            return;
          }
          Fault.valueOf(System.getenv("INJECTED_FAULT")).raise();
        };
    if (kind.equals("essential")) {
      Supervisor.essential(kind, failing, failure -> {}).start();
    } else {
      Thread.ofPlatform().daemon().name(kind).start(failing);
    }
  }

  private ServerProcess start(String thread, Fault fault) throws IOException {
    return ServerProcess.start(
        folder,
        Map.of(
            "PORT",
            "0",
            "METRICS_PORT",
            "0",
            "INJECTED_THREAD",
            thread,
            "INJECTED_FAULT",
            fault.name()));
  }

  private static HttpResponse<String> get(String address, String path)
      throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create("http://" + address + path)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @ParameterizedTest
  @EnumSource
  void theDaemonExitsAfterAnEssentialThread(Fault fault) throws Exception {
    try (ServerProcess server = start("essential", fault)) {
      server.event("started");
      server.endInput();
      assertThat(server.event("thread_failed")).contains("thread=essential essential=true");
      assertThat(server.exitCode()).isEqualTo(3);
    }
  }

  @ParameterizedTest
  @EnumSource
  void theEndOfAnyOtherThreadShowsEverywhere(Fault fault) throws Exception {
    try (ServerProcess server = start("library", fault)) {
      String started = server.event("started");
      String pages = ServerProcess.value(started, "http");
      assertThat(get(pages, "/healthz").body()).contains("\"status\":\"ok\"");
      server.endInput();
      assertThat(server.event("thread_failed")).contains("thread=library essential=false");

      await()
          .untilAsserted(() ->
              assertThat(get(pages, "/metrics").body())
                  .contains("\nblipmq_threads_failed_total 1\n"));
      HttpResponse<String> health = get(pages, "/healthz");
      assertThat(health.statusCode()).isEqualTo(200);
      assertThat(health.body()).contains("\"status\":\"degraded\"", "\"threads\":", Fault.TEXT);
      assertThat(get(pages, "/readyz").statusCode()).isEqualTo(200);
      assertThat(get(ServerProcess.value(started, "listen"), "/api/v1/explain").body())
          .contains("thread-failed", Fault.TEXT);
    }
  }

  @Test
  @Tag("expects:timer_failed")
  void anEmbeddedServerClosesItsPortAndLeavesTheProgramRunning() throws Exception {
    var settings = BrokerSettings.defaults().withListen("0");
    ServerConfig config = EmbeddedConfig.load("0", EmbeddedOptions.inMemory(), settings);
    BlipServer server = BlipServer.embed(config);
    try (BlipMQ mq =
            EmbeddedBroker.listening(
                server.broker(), server.port(), server::close, (topics, ttl) -> "");
        Socket client = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      assertThat(get("127.0.0.1:" + server.port(), "/readyz").statusCode()).isEqualTo(200);
      server
          .broker()
          .schedule(
              new Timeout() {
                @Override
                protected void fire() {
                  throw new OutOfMemoryError(Fault.TEXT);
                }
              },
              Duration.ZERO);
      try {
        assertThat(client.getInputStream().read()).isEqualTo(-1);
      } catch (SocketException reset) {
        // That ends the connection too.
      }
      assertThatThrownBy(() -> mq.publish("t", "refused")).hasMessageContaining(Fault.TEXT);
    }
  }

  @Test
  void anEmbeddedServerDoesNotReportAnotherBrokersThread() throws Exception {
    var settings = BrokerSettings.defaults().withListen("0");
    try (BlipMQ healthy = BlipMQ.open(EmbeddedOptions.inMemory(), settings)) {
      Thread other = Supervisor.essential("other", Fault.EXCEPTION::raise, failure -> {});
      other.start();
      other.join();

      assertThat(get("127.0.0.1:" + healthy.port().orElseThrow(), "/healthz").body())
          .contains("\"status\":\"ok\"");
    }
  }

  /** The JVM exits only if its heap is full, and not if it lacks threads or direct memory. */
  @Test
  @Tag("expects:timer_failed")
  void theDaemonGoesOnAfterAnotherKindOfShortage() throws Exception {
    var options = Map.of("server.port", "0", "metrics.port", "0", "wal.path", folder.toString());
    var firings = new AtomicInteger();
    try (BlipServer server =
        BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options))) {
      server
          .broker()
          .schedule(
              new Timeout() {
                @Override
                protected void fire() {
                  if (firings.incrementAndGet() == 1) {
                    throw new OutOfMemoryError("unable to create native thread");
                  }
                }
              },
              Duration.ZERO);
      await().until(() -> firings.get() == 2);
      assertThat(get("127.0.0.1:" + server.port(), "/api/v1/explain").statusCode()).isEqualTo(200);
    }
  }
}
