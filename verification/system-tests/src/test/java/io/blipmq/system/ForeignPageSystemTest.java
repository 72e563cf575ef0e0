package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.SimpleFileServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What web pages can do to a broker without keys on the machine of whoever looks at them, in a real
 * browser.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ForeignPageSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final SubscribeOptions BILLING = SubscribeOptions.group("billing");

  @TempDir Path folder;
  @TempDir Path site;

  private Daemon daemon;
  private Browser browser;

  @BeforeEach
  void start() throws IOException, InterruptedException {
    browser = Browser.open(folder);
    daemon = Daemon.in(folder).start();
    try (BlipMQ broker = daemon.client()) {
      broker.topic("orders").subscribe(BILLING).close();
      broker.topic("orders").publish("one pair of shoes");
    }
  }

  @AfterEach
  void close() {
    browser.close();
    daemon.close();
  }

  private String attack(String host) throws IOException, InterruptedException {
    try (InputStream in = ForeignPageSystemTest.class.getResourceAsStream("attack.js")) {
      String script = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      return browser.run(script + "attack('" + host + ":" + daemon.port() + "')");
    }
  }

  private void expectNothingHappened() throws InterruptedException {
    try (BlipMQ broker = daemon.client();
        Consumer billing = broker.topic("orders").subscribe(BILLING)) {
      assertThat(broker.topics().list()).singleElement().extracting("published").isEqualTo(1L);
      assertThat(billing.receive(LONG).orElseThrow().attempt()).isEqualTo(1);
    }
  }

  @Test
  void aPageOfAnotherSiteDoesNothing() throws Exception {
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer web =
        SimpleFileServer.createFileServer(any, site, SimpleFileServer.OutputLevel.NONE);
    web.start();
    try {
      browser.go("http://evil.example:" + web.getAddress().getPort() + "/");
      assertThat(attack("127.0.0.1"))
          .isEqualTo(
              """
              {"image":"error","form":"load","read":"TypeError","consume":"TypeError",\
              "publish":"TypeError","delete":"TypeError","mqtt":"error","blipmq.jsonlines":"error"}\
              """);
    } finally {
      web.stop(0);
    }
    expectNothingHappened();
  }

  @Test
  void aPageWhoseNameNowPointsToTheBrokerDoesNothing() throws Exception {
    browser.go("http://evil.example:" + daemon.port() + "/api/v1/openapi.json");
    assertThat(attack("evil.example"))
        .isEqualTo(
            """
            {"image":"error","form":"load","read":403,"consume":403,\
            "publish":403,"delete":403,"mqtt":"error","blipmq.jsonlines":"error"}\
            """);
    expectNothingHappened();
  }

  @Test
  void aPageOfTheBrokersOwnMayUseIt() throws Exception {
    browser.go("http://127.0.0.1:" + daemon.port() + "/api/v1/openapi.json");
    assertThat(attack("127.0.0.1"))
        .contains("one pair of shoes", "\"mqtt\":\"open\",\"blipmq.jsonlines\":\"open\"");
  }
}
