package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.StartPosition;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two {@linkplain Tenant tenants} share a cluster, with a real provider's tokens that last five
 * seconds. They keep working through a rotation of its key, its outage and a leader's kill.
 */
@Tag("slow")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class TenantsSystemTest {
  private static final String OPERATOR = "the-key-of-the-operator";
  private static final String TABLE =
      "issuer=ISSUER;audience=blipmq;publish=tenants/{tenant}/#;subscribe=tenants/{tenant}/#;"
          + "subscribe=news;subscribe=replies;groups={tenant}-*";

  @TempDir Path folder;
  private final List<Tenant> tenants = new ArrayList<>();
  private final List<String> news = new ArrayList<>();

  @Test
  void loseNothingAndStayApart() throws Exception {
    assumeThat(Programs.exists("mosquitto_sub", "--help"))
        .as("mosquitto_sub is installed")
        .isTrue();
    try (IdentityProvider provider = new IdentityProvider(folder);
        Browser browser = Browser.open(folder);
        RunningCluster cluster = new RunningCluster(folder, 3).withSteadyLeader()) {
      provider.start();
      for (String name : cluster.names()) {
        cluster
            .node(name)
            .with("BLIPMQ_AUTH_ALLOWED_API_KEYS", OPERATOR)
            .with("BLIPMQ_AUTH_JWT", TABLE.replace("ISSUER", provider.issuer()))
            .with("BLIPMQ_HTTP_ALLOWED_ORIGINS", provider.issuer());
      }
      cluster.start();
      // Any page of the provider's origin can fetch its tokens.
      browser.go(provider.issuer() + "/jwks");
      String addresses =
          cluster.names().stream()
              .map(name -> "127.0.0.1:" + cluster.node(name).port())
              .collect(Collectors.joining(","));
      String entrance = cluster.follower();
      var site =
          new Tenant.Site(folder, provider, browser, addresses, cluster.node(entrance).port());
      try (BlipMQ operator = BlipMQ.connect(ConnectOptions.to(addresses).withApiKey(OPERATOR));
          Tenant acme = new Tenant("acme", "globex", site);
          Tenant globex = new Tenant("globex", "acme", site)) {
        tenants.addAll(List.of(acme, globex));
        run(provider, cluster, entrance, operator);
      }
    }
  }

  private void run(
      IdentityProvider provider, RunningCluster cluster, String entrance, BlipMQ operator)
      throws Exception {
    var ignored =
        operator.subscribe(
            "tenants/+/quotes", "pricing", asked -> operator.reply(asked, asked.text()).join());
    for (Tenant tenant : tenants) {
      tenant.start();
    }
    String batch = provider.token("acme-batch");
    everythingArrives("the start", operator);
    tokensExpire();
    everythingArrives("the first expiry", operator);

    provider.rotateKey();
    tokensExpire();
    everythingArrives("the rotation", operator);

    int port = cluster.node(entrance).port();
    String leader =
        patiently("another node than the entrance leads")
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(
                () -> {
                  if (cluster.leader().equals(entrance)) {
                    send(port, OPERATOR, "POST", "cluster/leader");
                  }
                  return cluster.leader();
                },
                name -> !name.equals(entrance));
    provider.kill();
    cluster.node(leader).kill();
    answers(port, batch, "topics/news/messages?from=earliest", body -> body.contains("the start"));
    answers(port, OPERATOR, "connections", body -> !body.matches("(?s).*#(acme|globex)\".*"));
    provider.start();
    everythingArrives("the outage and the kill", operator);

    staysOut(tenants.get(0), tenants.get(1));
    staysOut(tenants.get(1), tenants.get(0));
    everythingArrives("the refusals", operator);
  }

  private static ConditionFactory patiently(String what) {
    return await(what).atMost(Tenant.LONG).pollInterval(Duration.ofMillis(100)).pollInSameThread();
  }

  private static void answers(int port, String key, String path, Predicate<String> wanted) {
    patiently(path)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> {
          HttpResponse<String> answer = send(port, key, "GET", path);
          assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
          assertThat(answer.body()).matches(wanted);
        });
  }

  private static HttpResponse<String> send(int port, String key, String method, String path)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
            .timeout(Duration.ofSeconds(30))
            .header("Authorization", "Bearer " + key)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }

  /** Waits until an expiry has ended each tenant's current mosquitto_sub. */
  private void tokensExpire() throws Exception {
    List<Integer> before = new ArrayList<>();
    for (Tenant tenant : tenants) {
      before.add(tenant.keepMosquittoRunning());
    }
    for (int i = 0; i < tenants.size(); i++) {
      Tenant tenant = tenants.get(i);
      int runs = before.get(i);
      patiently("a token of " + tenant.name + " expires")
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> tenant.keepMosquittoRunning() > runs);
    }
  }

  private void everythingArrives(String event, BlipMQ operator) {
    news.add(event);
    patiently("news")
        .ignoreExceptionsInstanceOf(BlipException.class)
        .untilAsserted(() -> operator.publish("news", event));
    for (Tenant tenant : tenants) {
      int next = tenant.nextOrder();
      patiently(tenant.name + " after " + event)
          .ignoreExceptionsInstanceOf(IOException.class)
          .untilAsserted(() -> {
            tenant.keepMosquittoRunning();
            tenant.assertDelivered(next);
            assertThat(tenant.news).containsExactlyInAnyOrderElementsOf(news);
          });
      tenant.request(event);
    }
  }

  private static void staysOut(Tenant intruder, Tenant other) {
    BlipMQ java = intruder.java;
    String orders = "tenants/" + other.name + "/orders";
    String group = other.name + "-java";
    Message redirected = Message.builder("forged").header(Requester.RESPONSE_TOPIC, orders).build();
    List<ThrowingCallable> attempts =
        List.of(
            () -> java.publish(orders, "forged"),
            () -> java.publish("tenants/" + intruder.name + "/quotes", redirected),
            () -> java.subscribe(orders),
            () -> java.subscribe("tenants/#"),
            () -> java.subscribe("news", group),
            () -> java.subscribe("replies", intruder.name + "-listener"),
            () -> java.admin().seek("news", group, new StartPosition.Latest()),
            () -> java.topics().list());
    for (ThrowingCallable attempt : attempts) {
      // A call can also fail because its token has just expired; it must never succeed.
      Throwable refusal =
          patiently("a refusal")
              .until(
                  () -> catchThrowable(attempt),
                  thrown ->
                      thrown == null || String.valueOf(thrown.getMessage()).contains(" may not "));
      assertThat(refusal)
          .as("attempt %d", attempts.indexOf(attempt))
          .isInstanceOf(BlipException.NotPermitted.class);
    }
  }
}
