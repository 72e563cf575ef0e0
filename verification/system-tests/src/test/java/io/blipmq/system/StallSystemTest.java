package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real broker reports a stall, and recovers from it. */
@Tag("slow")
class StallSystemTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Two of these do not fit into one segment. */
  private static final Message LARGE = Message.of(new byte[600_000]);

  @TempDir Path folder;

  @Test
  @Tag("expects:stalled")
  @Tag("expects:journal_reclaim_failed")
  void aJournalWithoutDescriptorsIsReportedAndContinuesWithoutARestart() throws Exception {
    assumeTrue(Programs.runs("prlimit", "--version"), "prlimit is not installed");
    try (Daemon daemon =
            Daemon.in(folder).with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", "1048576").start();
        BlipMQ client = daemon.client();
        HttpClient http = HttpClient.newHttpClient()) {
      client.topic("t").publish(LARGE);
      // This connection stays open, because the broker will accept no other.
      assertThat(page(http, daemon, "metrics")).contains("seconds{part=\"journal\"} 0\n");

      limitOpenFiles(daemon, 3);
      var waiting = client.topic("t").publishAsync(LARGE);
      await().atMost(PATIENCE).until(() -> page(http, daemon, "healthz").contains("degraded"));
      assertThat(page(http, daemon, "healthz")).contains("the journal has made no progress");
      assertThat(page(http, daemon, "readyz")).contains("true");
      assertThat(page(http, daemon, "metrics"))
          .containsPattern("blipmq_stalled_seconds\\{part=\"journal\"} \\d\\d");

      limitOpenFiles(daemon, 1_024);
      assertThat(waiting).succeedsWithin(PATIENCE);
      await().atMost(PATIENCE).until(() -> daemon.output().contains("event=stall_ended"));
      assertThat(page(http, daemon, "healthz")).startsWith("{\"status\":\"ok\"");
      assertThat(daemon.output()).contains("event=journal_out_of_descriptors");
    }
  }

  private static void limitOpenFiles(Daemon daemon, int limit) {
    String pid = "--pid=" + daemon.process().pid();
    assertThat(Programs.runs("prlimit", pid, "--nofile=" + limit + ":")).isTrue();
  }

  private static String page(HttpClient http, Daemon daemon, String name) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + daemon.httpPort() + "/" + name);
    HttpResponse<String> response =
        http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).isEqualTo(200);
    return response.body();
  }
}
