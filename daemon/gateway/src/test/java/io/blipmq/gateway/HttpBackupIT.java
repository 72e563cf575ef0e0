package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The journal, file by file. */
final class HttpBackupIT {
  private static final String ALL = "/api/v1/backups";

  private final CopiedLog log = new CopiedLog();
  private final KeyRing keys =
      new KeyRing()
          .withManager("boss", List.of(), List.of("#"))
          .withManager("monitor", List.of(), List.of())
          .with("reader", List.of(), List.of("#"));
  private final RunningGateway server = RunningGateway.withLog(log, keys);
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private static String[] as(String key) {
    return new String[] {"Authorization", "Bearer " + key};
  }

  private String begin() {
    HttpPeer.Answer begun = http.post(ALL, "", as("boss")).expect(201);
    assertThat(begun.json().get("files").get(0).get("bytes").asLong())
        .isEqualTo(CopiedLog.FILE.bytes());
    return begun.headers().firstValue("location").orElseThrow();
  }

  private HttpRequest get(String backup, String... headers) {
    HttpRequest request = http.request("GET", backup + "/files/1.wal", "", as("boss"));
    HttpRequest.Builder builder = HttpRequest.newBuilder(request, (_, _) -> true);
    return (headers.length == 0 ? builder : builder.headers(headers)).build();
  }

  private HttpResponse<byte[]> bytes(HttpRequest request) throws Exception {
    return http.client().send(request, HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void givesAFileAndPartsOfIt() throws Exception {
    String backup = begin();
    HttpResponse<byte[]> whole = bytes(get(backup));
    assertThat(whole.statusCode()).isEqualTo(200);
    assertThat(whole.headers().firstValue("repr-digest")).hasValue("sha-256=:AQID:");
    assertThat(whole.body()).isEqualTo(log.content);

    HttpResponse<byte[]> part = bytes(get(backup, "Range", "bytes=1000000-"));
    assertThat(part.statusCode()).isEqualTo(206);
    assertThat(part.headers().firstValue("content-range"))
        .hasValue("bytes 1000000-19999999/20000000");
    assertThat(part.body()).isEqualTo(Arrays.copyOfRange(log.content, 1_000_000, 20_000_000));

    HttpResponse<byte[]> none = bytes(get(backup, "Range", "bytes=20000000-"));
    assertThat(none.statusCode()).isEqualTo(416);
    assertThat(none.headers().firstValue("content-range")).hasValue("bytes */20000000");

    long before = log.read.get();
    HttpPeer.Answer head = http.send("HEAD", backup + "/files/1.wal", "", as("boss")).expect(200);
    assertThat(head.headers().firstValue("content-length")).hasValue("20000000");
    assertThat(log.read.get()).isEqualTo(before);
    http.get(backup + "/files/..%2Fsecret", as("boss")).problem(404, 400);
  }

  /** A peer that does not read must not make the broker read the file into memory. */
  @Test
  void readsNoFasterThanThePeer() throws Exception {
    HttpRequest request = get(begin());
    HttpResponse<InputStream> slow =
        http.client().send(request, HttpResponse.BodyHandlers.ofInputStream());
    try (InputStream body = slow.body()) {
      var last = new AtomicLong(-1);
      await().until(() -> last.getAndSet(log.read.get()) == log.read.get() && last.get() > 0);
      assertThat(log.read.get()).isLessThan(CopiedLog.FILE.bytes());
      assertThat(body.readAllBytes()).isEqualTo(log.content);
    }
  }

  @Test
  void endsWhenItIsDeletedAlsoInTheMiddleOfAFile() throws Exception {
    String backup = begin();
    HttpResponse<InputStream> slow =
        http.client().send(get(backup), HttpResponse.BodyHandlers.ofInputStream());
    try (InputStream body = slow.body()) {
      http.send("DELETE", backup, "", as("boss")).expect(204);
      assertThat(log.taken.getFirst().isOpen()).isFalse();
      assertThatThrownBy(body::readAllBytes).isInstanceOf(IOException.class);
    }
    http.get(backup + "/files/1.wal", as("boss")).problem(404, 499);
    http.send("DELETE", backup, "", as("boss")).expect(204);
  }

  @Test
  void isForWhoManagesAndMayReadEverything() {
    String backup = begin();
    for (String key : List.of("monitor", "reader")) {
      http.post(ALL, "", as(key)).problem(403, 403);
      http.get(backup + "/files/1.wal", as(key)).problem(403, 403);
      http.send("DELETE", backup, "", as(key)).problem(403, 403);
    }
    http.post(ALL, "").problem(401, 401);
    assertThat(log.taken).hasSize(1);
  }

  @Test
  void needsAJournal() {
    try (RunningGateway memory = RunningGateway.start();
        HttpPeer peer = new HttpPeer(memory.port())) {
      assertThat(peer.post(ALL, "").problem(400, 400).get("detail").asString())
          .contains("no journal");
    }
  }
}
