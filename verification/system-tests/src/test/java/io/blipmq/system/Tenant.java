package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The programs of one tenant, which all log in with its short-lived tokens. One thread.
 *
 * <pre>
 *   Java ──▶ orders ──▶ Python (a group) ──▶ invoices ──▶ Java (a group)
 *               ├─────▶ mosquitto_sub (a persistent session)
 *               └─────▶ a page (an event stream)
 * </pre>
 */
final class Tenant implements AutoCloseable {
  static final Duration LONG = Duration.ofSeconds(150);

  private static final String PYTHON =
      """
      import blipmq, json, math, sys, urllib.request
      tenant, issuer, address = sys.argv[1:]

      def token():
          form = f"grant_type=client_credentials&client_id={tenant}&client_secret=secret"
          opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
          with opener.open(issuer + "/token", form.encode(), timeout=30) as answer:
              return json.load(answer)["access_token"]

      def bill(order):
          broker.publish(f"tenants/{tenant}/invoices", order.text)

      broker = blipmq.connect(address, token=token)
      orders = broker.subscribe(
          f"tenants/{tenant}/orders", bill, group=f"{tenant}-python", timeout=math.inf)
      print("subscribed", flush=True)
      orders.wait()
      """;

  private static final String PAGE =
      """
      (async function follow(tenant, broker, after) {
        const again = () => setTimeout(() => follow(tenant, broker, after), 200);
        try {
          const body = new URLSearchParams(
            { grant_type: "client_credentials", client_id: tenant, client_secret: "secret" });
          const { access_token } = await (await fetch("/token", { method: "POST", body })).json();
          const query = new URLSearchParams({ topics: `tenants/${tenant}/orders`, after, access_token });
          const events = new EventSource(`${broker}/api/v1/events?${query}`);
          events.onmessage = event => {
            after = event.lastEventId;
            (window[tenant] ??= []).push(JSON.parse(event.data).payload);
          };
          events.onerror = () => { events.close(); again(); };
        } catch {
          again();
        }
      })
      """;

  /**
   * What the tenants share.
   *
   * @param addresses all nodes
   * @param port a node that stays up, for the clients that know only one
   */
  record Site(
      Path folder, IdentityProvider provider, Browser browser, String addresses, int port) {}

  final String name;
  final BlipMQ java;
  final Set<String> news = ConcurrentHashMap.newKeySet();

  private final String neighbor;
  private final Site site;
  private final Path session;
  private final Set<String> invoices = ConcurrentHashMap.newKeySet();
  private final Set<String> replies = ConcurrentHashMap.newKeySet();
  private final AtomicInteger confirmed = new AtomicInteger();
  private final ScheduledExecutorService shop = Executors.newSingleThreadScheduledExecutor();
  private @Nullable Running python;
  private @Nullable Process mosquitto;
  private int mosquittoRuns;

  Tenant(String name, String neighbor, Site site) {
    this.name = name;
    this.neighbor = neighbor;
    this.site = site;
    this.session = site.folder().resolve(name + "-session.txt");
    this.java =
        BlipMQ.connect(
            ConnectOptions.to(site.addresses()).withToken(() -> site.provider().token(name)));
  }

  private String topic(String last) {
    return "tenants/" + name + "/" + last;
  }

  /** Starts the readers, and then the publisher. */
  void start() throws IOException, InterruptedException {
    String[] interpreter = {
      "env",
      "PYTHONPATH=" + PackageSuites.CLIENTS.resolve("python/src"),
      PackageSuites.pythonWith("sys")
    };
    python =
        Running.of(
            site.folder(),
            Running.join(
                interpreter, "-B", "-c", PYTHON, name, site.provider().issuer(), site.addresses()));
    site.browser().run(PAGE + "('%s', 'http://127.0.0.1:%d', ''); ''".formatted(name, site.port()));
    var ignored =
        java.subscribe(topic("invoices"), name + "-java", one -> invoices.add(one.text()));
    ignored = java.subscribe("news", name + "-java", one -> news.add(one.text()));
    ignored = java.subscribe("replies", one -> replies.add(one.text()));
    await("the session of " + name).atMost(LONG).until(() -> startMosquitto("-E").waitFor() == 0);
    python.says("subscribed");
    var _ = shop.scheduleWithFixedDelay(this::order, 0, 100, TimeUnit.MILLISECONDS);
  }

  private void order() {
    try {
      java.publish(topic("orders"), name + " " + confirmed.get());
      confirmed.incrementAndGet();
    } catch (BlipException unconfirmed) {
      // The next run sends this order again.
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  /** Both tenants use one client ID, and also ask for each other's messages and groups. */
  private Process startMosquitto(String... more) throws IOException, InterruptedException {
    String command =
        "mosquitto_sub -h 127.0.0.1 -p %d -u token -P %s -i dashboard -c -q 1 -t %s -t tenants/%s/# -t $share/%s-java/news"
            .formatted(
                site.port(), site.provider().token(name), topic("orders"), neighbor, neighbor);
    mosquitto =
        new ProcessBuilder(Running.join(command.split(" ", -1), more))
            .redirectOutput(ProcessBuilder.Redirect.appendTo(session.toFile()))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    return mosquitto;
  }

  /** Starts mosquitto_sub again if its token has ended it. Returns how often it has started. */
  int keepMosquittoRunning() throws IOException, InterruptedException {
    if (mosquitto == null || !mosquitto.isAlive()) {
      startMosquitto();
      mosquittoRuns++;
    }
    return mosquittoRuns;
  }

  /** Returns the number of the next order. */
  int nextOrder() {
    return confirmed.get();
  }

  /** Asserts that the orders up to this number have arrived, and nothing of the neighbor. */
  void assertDelivered(int last) throws IOException, InterruptedException {
    List<String> orders = IntStream.rangeClosed(0, last).mapToObj(i -> name + " " + i).toList();
    List<String> page =
        site.browser().run("(window.%s ?? []).join('\\n')".formatted(name)).lines().toList();
    String said = Files.readString(session);
    List<String> device = said.substring(0, said.lastIndexOf('\n') + 1).lines().toList();
    assertThat(invoices)
        .as("invoices; Python says %s", python.lines())
        .containsAll(orders)
        .allMatch(this::isOwn);
    assertThat(device).as("the MQTT session").containsAll(orders).allMatch(this::isOwn);
    assertThat(page).as("the page").allMatch(this::isOwn).anyMatch(one -> number(one) >= last);
    assertThat(replies).as("replies").allMatch(this::isOwn);
  }

  private boolean isOwn(String text) {
    return text.startsWith(name + " ");
  }

  private int number(String order) {
    return Integer.parseInt(order.substring(name.length() + 1));
  }

  /** Asks the service that all tenants share, until the reply also shows in the shared inbox. */
  void request(String question) {
    String text = name + " " + question;
    await("a reply for " + name)
        .atMost(LONG)
        .ignoreExceptionsInstanceOf(BlipException.class)
        .untilAsserted(() -> {
          Message message = Message.of(text);
          assertThat(java.request(topic("quotes"), message, Duration.ofSeconds(10)).text())
              .isEqualTo(text);
          assertThat(replies).contains(text);
        });
  }

  @Override
  public void close() {
    shop.shutdownNow();
    if (python != null) {
      python.close();
    }
    if (mosquitto != null) {
      mosquitto.destroyForcibly().onExit().join();
    }
    java.close();
    shop.close();
  }
}
