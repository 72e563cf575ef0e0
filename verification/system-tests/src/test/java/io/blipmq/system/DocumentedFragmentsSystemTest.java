package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.testkit.daemon.Ports;
import io.blipmq.testkit.tls.CertificateFiles;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The manual's code that needs a counterpart: another broker, a web server, a client, a browser.
 */
@Tag("slow")
final class DocumentedFragmentsSystemTest {
  private static final Path DOCS = Path.of("..", "..", "docs");
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir private Path folder;

  @Test
  void theBridgeCarriesASale() throws Exception {
    int port = Ports.reserve();
    try (BlipMQ cloud = listening(port);
        Consumer sales = cloud.topic("sales/hats").subscribe("books")) {
      run(
          "connectors.md",
          0,
          Map.of("cloud.example:7878", "127.0.0.1:" + port, "\"till\"", literal("till")),
          """
          try (till; bridge) {
            till.topic("sales/hats").publish("two");
            %s
          }
          """
              .formatted(awaitSettled("till", "sales/hats")));

      assertThat(sales.receive(LONG).orElseThrow().text()).isEqualTo("two");
    }
  }

  @Test
  void theOfflineProgramSendsItsSaleBeforeItEnds() throws Exception {
    int port = Ports.reserve();
    try (BlipMQ cloud = listening(port);
        Consumer sales = cloud.topic("sales/till-3").subscribe("books")) {
      run(
          "offline.md",
          0,
          Map.of(
              "cloud.example:7878",
              "127.0.0.1:" + port,
              "\"till\"",
              literal("till"),
              "ofSeconds(5)",
              "ofSeconds(50)"),
          "");

      assertThat(sales.receive(LONG).orElseThrow().text()).isEqualTo("two hats");
    }
  }

  @Test
  void theWebhookPostsAnOrder() throws Exception {
    List<String> bodies = new CopyOnWriteArrayList<>();
    var any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer crm = HttpServer.create(any, 0);
    crm.createContext(
        "/hook",
        request -> {
          bodies.add(new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          request.sendResponseHeaders(204, -1);
          request.close();
        });
    crm.start();
    try {
      String own = "http://127.0.0.1:" + crm.getAddress().getPort();
      run(
          "connectors.md",
          1,
          Map.of("https://crm.example", own, "LaSw\"))", "LaSw\")).withPrivateAddresses()"),
          """
          try (crm) {
            broker.topic("orders/new").publish("two hats");
            %s
          }
          """
              .formatted(awaitSettled("broker", "orders/new")));
    } finally {
      crm.stop(0);
    }

    assertThat(bodies).containsOnly("two hats");
  }

  @Test
  void theEmbeddedBrokerServesTlsWithItsKey() throws Exception {
    String address = "127.0.0.1:" + Ports.reserve();
    CertificateFiles hub = CertificateFiles.make(folder, "localhost", "EC");
    Files.writeString(folder.resolve("blipmq.toml"), "[tls]\nrequired = true\n");
    run(
        "bus.md",
        4,
        Map.of(
            "0.0.0.0:7878", address,
            "\"blipmq.toml\"", literal("blipmq.toml"),
            "System.getenv(\"HUB_KEY\")", "\"the-key-of-the-hub\"",
            "\"hub.crt\"", literal(hub.certificate().toString()),
            "\"hub.key\"", literal(hub.key().toString())),
        """
        var tls = TlsOptions.defaults().withTrust(Path.of(%s));
        var login = ConnectOptions.to("%s").withTls(tls).withApiKey("the-key-of-the-hub");
        try (BlipMQ hub = BlipMQ.open(EmbeddedOptions.inMemory(), settings);
            BlipMQ client = BlipMQ.connect(login)) {
          client.topic("sensors/cellar").publish("21.5");
          long published = hub.topics().describe("sensors/cellar").published();
          org.assertj.core.api.Assertions.assertThat(published).isOne();
        }
        """
            .formatted(literal(hub.certificate().toString()), address));
  }

  @Test
  void theScriptsForWebPagesLogASale() throws Exception {
    int port = Ports.reserve();
    List<String> scripts = DocumentedPage.snippets(DOCS.resolve("http.md"), "javascript");
    try (BlipMQ broker = listening(port);
        Browser browser = Browser.open(folder)) {
      browser.go("http://localhost:" + port + "/api/v1/openapi.json");
      browser.run("var logged = {};");
      for (int i = 0; i < scripts.size(); i++) {
        String console = "const console = {log: text => logged[" + i + "] = text};";
        browser.run("{" + console + scripts.get(i).replace("7878", String.valueOf(port)) + "}");
      }

      // The scripts show only new messages, and do not say when they have subscribed.
      await()
          .atMost(LONG)
          .pollInSameThread()
          .untilAsserted(() -> {
            broker.topic("sales").publish("two hats");
            assertThat(browser.run("Object.values(logged).join()")).isEqualTo("two hats,two hats");
          });
    }
  }

  /**
   * Runs a block with the test's own addresses and files, followed by code that uses its result.
   */
  private void run(String page, int block, Map<String, String> replacements, String sequel)
      throws Exception {
    String complaints =
        DocumentedJava.compile(
            DOCS.resolve(page),
            folder,
            source -> {
              assertThat(source).contains(replacements.keySet());
              String adapted = source;
              for (var replacement : replacements.entrySet()) {
                adapted = adapted.replace(replacement.getKey(), replacement.getValue());
              }
              return adapted.replace(DocumentedJava.end(block), sequel);
            });
    assertThat(complaints).isEmpty();
    DocumentedJava.run(folder, block);
  }

  private static BlipMQ listening(int port) {
    return BlipMQ.open(
        EmbeddedOptions.inMemory(), BrokerSettings.defaults().withListen(String.valueOf(port)));
  }

  /** Returns a statement that waits until the only group of a topic has settled everything. */
  private static String awaitSettled(String broker, String topic) {
    return """
    org.awaitility.Awaitility.await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(
        () -> %s.topics().describe("%s").subscriptions().getFirst().lag() == 0);
    """
        .formatted(broker, topic);
  }

  private String literal(String file) {
    return "\"" + folder.resolve(file) + "\"";
  }
}
