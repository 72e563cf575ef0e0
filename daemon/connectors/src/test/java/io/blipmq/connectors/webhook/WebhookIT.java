package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.listener.StandardConsumer;
import io.blipmq.connectors.tls.Sockets;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against a real server that accepts, fails, hangs, redirects and asks for patience. */
@Tag("slow")
final class WebhookIT {
  /** That of the specification's example. */
  private static final SigningKey KEY = SigningKey.of("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("hook").withRetryBackoff(Duration.ofMillis(5)).withMaxRetries(3);

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<String> bodies = new CopyOnWriteArrayList<>();
  private final Map<String, AtomicInteger> attempts = new ConcurrentHashMap<>();
  private BlipMQ broker;
  private HttpServer server;

  private interface Reaction {
    /** The status for the n-th attempt at a body. */
    int react(HttpExchange exchange, String body, int attempt) throws IOException;
  }

  @BeforeEach
  void start() throws IOException {
    broker = BlipMQ.open();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.start();
  }

  @AfterEach
  void stop() {
    broker.close();
    server.stop(0);
    threads.close();
  }

  private Endpoint endpoint(Reaction reaction) {
    server.createContext(
        "/hook",
        exchange -> {
          String body =
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          int attempt =
              attempts.computeIfAbsent(body, any -> new AtomicInteger()).incrementAndGet();
          int status = reaction.react(exchange, body, attempt);
          if (status == 200) {
            bodies.add(body);
          }
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        });
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/hook?a=b%20c");
    return Endpoint.of(url, KEY).withPrivateAddresses();
  }

  private void publish(String... texts) throws InterruptedException {
    for (String text : texts) {
      broker.topic("t").publish(text);
    }
  }

  @Test
  void signsAsTheSpecificationsExampleDoes() {
    String payload = "{\"test\": 2432232314}";
    assertThat(
            KEY.sign(
                "msg_p5jXN8AQM9LWM0D4loKWxJek",
                1_614_265_330,
                payload.getBytes(StandardCharsets.UTF_8)))
        .isEqualTo("v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    assertThat(SigningKey.of(SigningKey.generate())).hasToString("SigningKey");
    assertThatThrownBy(() -> SigningKey.of("whsec_c2hvcnQ="))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("5 bytes");
  }

  @Test
  void eachAttemptIsSignedAndHasTheSameId() throws Exception {
    List<String> ids = Collections.synchronizedList(new ArrayList<>());
    Endpoint endpoint =
        endpoint(
                (exchange, body, attempt) -> {
                  var headers = exchange.getRequestHeaders();
                  String id = headers.getFirst("webhook-id");
                  long seconds = Long.parseLong(headers.getFirst("webhook-timestamp"));
                  ids.add(id);
                  assertThat(headers.getFirst("webhook-signature"))
                      .isEqualTo(KEY.sign(id, seconds, body.getBytes(StandardCharsets.UTF_8)));
                  assertThat(exchange.getRequestURI()).hasToString("/hook?a=b%20c");
                  assertThat(headers.getFirst("Blipmq-Key")).isEqualTo("k%C3%A4");
                  assertThat(headers.getFirst("Blipmq-Header-kind")).isEqualTo("greeting");
                  assertThat(headers.getFirst("Content-Type")).isEqualTo("text/plain");
                  assertThat(headers.getFirst("Authorization")).isEqualTo("Bearer x");
                  return attempt < 3 ? 500 : 200;
                })
            .withHeaders(Map.of("Authorization", "Bearer x"));
    broker
        .topic("t")
        .publish(
            Message.builder("grüezi")
                .key("kä")
                .header("kind", "greeting")
                .header("content-type", "text/plain")
                .build());
    try (Webhook webhook = Webhook.start(broker, "t", GROUP, endpoint)) {
      await().atMost(LONG).until(() -> webhook.stats().delivered() == 1);
      assertThat(ids).hasSize(3).allMatch(ids.getFirst()::equals);
      assertThat(webhook.stats().failed()).isEqualTo(2);
      assertThat(webhook.stats().failure()).isEmpty();
    }
  }

  @Test
  void aPermanentlyRefusedMessageBecomesADeadLetter() throws Exception {
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> {
          // A redirect could lead to anywhere, and is not followed.
          exchange.getResponseHeaders().add("Location", "/elsewhere");
          return body.equals("bad") ? 307 : 200;
        });
    AtomicInteger elsewhere = new AtomicInteger();
    server.createContext("/elsewhere", exchange -> elsewhere.incrementAndGet());
    publish("a", "bad", "b");
    try (Webhook _ = Webhook.start(broker, "t", GROUP, endpoint);
        Consumer dead = broker.topic("$dlq/t/hook").subscribe("reader")) {
      Delivery letter = dead.receive(LONG).orElseThrow();
      assertThat(letter.text()).isEqualTo("bad");
      assertThat(letter.headers().get("blip-dead-detail")).contains("the server answered 307");
      await().atMost(LONG).until(() -> bodies.size() == 2);
      assertThat(bodies).containsExactlyInAnyOrder("a", "b");
      assertThat(attempts.get("bad")).hasValue(4);
      assertThat(elsewhere).hasValue(0);
    }
  }

  @Test
  void aServerThatWantsAPauseGetsOneAndNoAttemptIsCounted() throws Exception {
    AtomicInteger refusals = new AtomicInteger();
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> {
          if (refusals.incrementAndGet() > 2) {
            return 200;
          }
          exchange.getResponseHeaders().add("Retry-After", "1");
          return 429;
        });
    publish("a", "b", "c");
    SubscribeOptions once = GROUP.withMaxRetries(0);
    try (Webhook webhook = Webhook.start(broker, "t", once, endpoint.withConcurrency(1))) {
      await().atMost(LONG).until(() -> webhook.stats().pausedUntil().isPresent());
      await().atMost(LONG).until(() -> bodies.size() == 3);
      assertThat(bodies).containsExactly("a", "b", "c");
      assertThat(refusals).hasValue(5);
    }
  }

  @Test
  void withoutOptionsItRetriesForDaysAndARestartKeepsTheWait(@TempDir Path folder)
      throws Exception {
    Endpoint endpoint = endpoint((exchange, body, attempt) -> body.equals("bad") ? 500 : 200);
    GroupSettings settings;
    try (BlipMQ journaled = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Webhook webhook = Webhook.start(journaled, "t", SubscribeOptions.group("hook"), endpoint)) {
      settings = journaled.topics().groupSettings("t", "hook");
      journaled
          .topics()
          .alterGroup("t", "hook", GroupSettings.unchanged().withRetryBackoff(Duration.ofHours(1)));
      journaled.topic("t").publish("bad");
      await().atMost(LONG).until(() -> webhook.stats().failed() == 1);
    }
    assertThat(settings.maxRetries()).contains(20);
    assertThat(settings.retryBackoff()).contains(Duration.ofSeconds(1));
    assertThat(settings.retryBackoffMax()).contains(Duration.ofHours(12));
    try (BlipMQ journaled = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Webhook webhook =
            Webhook.start(
                journaled, "t", SubscribeOptions.group("hook"), endpoint.withConcurrency(1))) {
      journaled.topic("t").publish("good");
      await().atMost(LONG).until(() -> webhook.stats().delivered() == 1);
      assertThat(attempts.get("bad")).hasValue(1);
      assertThat(journaled.topics().groupSettings("t", "hook").retryBackoff())
          .contains(Duration.ofHours(1));
    }
  }

  @Test
  void theLongestBackoffOfTheGroupApplies() throws Exception {
    Endpoint endpoint = endpoint((exchange, body, attempt) -> attempt <= 18 ? 500 : 200);
    try (Webhook webhook = Webhook.start(broker, "t", GROUP.withMaxRetries(20), endpoint)) {
      broker
          .topics()
          .alterGroup(
              "t", "hook", GroupSettings.unchanged().withRetryBackoffMax(Duration.ofMillis(5)));
      publish("a");
      // Doubling up to the broker's 30 seconds would take minutes.
      await().atMost(LONG).until(() -> webhook.stats().delivered() == 1);
    }
  }

  @Test
  void aServerThatIsGoneGetsNothingMoreAndTheMessagesWait() throws Exception {
    Endpoint endpoint = endpoint((exchange, body, attempt) -> 410).withConcurrency(1);
    publish("a", "b");
    try (Webhook webhook = Webhook.start(broker, "t", GROUP.withMaxRetries(0), endpoint)) {
      await()
          .atMost(LONG)
          .until(() -> broker.topics().describe("t").subscriptions().getFirst().consumers() == 0);
      assertThat(webhook.stats().failure().orElseThrow()).contains("410", "stopped");
      assertThat(attempts).containsOnlyKeys("a");
      assertThat(broker.topics().describe("t").subscriptions().getFirst().lag()).isEqualTo(2);
    }
  }

  @Test
  void anOverloadedServerPausesTheWholeWebhook() throws Exception {
    List<Long> arrivals = new CopyOnWriteArrayList<>();
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> {
          arrivals.add(System.nanoTime());
          return arrivals.size() == 1 ? 429 : 200;
        });
    publish("a", "b");
    try (Webhook webhook = Webhook.start(broker, "t", GROUP, endpoint.withConcurrency(1))) {
      await().atMost(LONG).until(() -> webhook.stats().delivered() == 2);
      assertThat(Duration.ofNanos(arrivals.get(1) - arrivals.get(0)))
          .isGreaterThan(Duration.ofMillis(900));
    }
    for (int status : new int[] {429, 502, 504}) {
      Answer answer = Answer.of(status, null, Instant.EPOCH);
      assertThat(answer.pause(2)).contains(Duration.ofSeconds(4));
      assertThat(answer.pause(99)).contains(Duration.ofSeconds(64));
      assertThat(answer.isFailedAttempt()).isTrue();
    }
  }

  @Test
  void aServerThatHangsHoldsUpNothingElse() throws Exception {
    CountDownLatch end = new CountDownLatch(1);
    Endpoint endpoint =
        endpoint(
                (exchange, body, attempt) -> {
                  if (body.equals("slow") && attempt == 1) {
                    awaitQuietly(end);
                  }
                  return 200;
                })
            .withTimeout(Duration.ofMillis(500));
    publish("slow", "a", "b");
    try (Webhook webhook = Webhook.start(broker, "t", GROUP, endpoint)) {
      await().atMost(LONG).until(() -> bodies.size() == 3);
      assertThat(attempts.get("slow")).hasValue(2);
      assertThat(webhook.stats().failed()).isEqualTo(1);
    } finally {
      end.countDown();
    }
  }

  @Test
  void waitingBehindAMessageOfTheSameKeyIsNoAttempt() throws Exception {
    CountDownLatch end = new CountDownLatch(1);
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> {
          awaitQuietly(end);
          return 200;
        });
    for (String text : List.of("a", "b", "c")) {
      broker.topic("t").publish(Message.builder(text).key("k").build());
    }
    SubscribeOptions hasty = GROUP.withAckDeadline(Duration.ofMillis(50));
    try (Webhook webhook = Webhook.start(broker, "t", hasty.withMaxRetries(0), endpoint);
        Consumer clock = broker.subscribe("clock", hasty)) {
      try {
        await().atMost(LONG).until(() -> attempts.containsKey("a"));
        broker.topic("clock").publish("tick");
        assertThat(clock.receiveMatching(tick -> tick.attempt() == 3, LONG)).isPresent();
        assertThat(broker.topics().describe("t").subscriptions().getFirst().deadLettered())
            .isZero();
      } finally {
        end.countDown();
      }
      await().atMost(LONG).until(() -> webhook.stats().delivered() == 3);
      assertThat(bodies).containsExactly("a", "b", "c");
      assertThat(broker.topics().groupSettings("t", "hook").maxLostWorkers()).contains(0);
    }
  }

  @Test
  void joinsAgainIfItsConsumerFailsDuringARequest() throws Exception {
    CompletableFuture<Delivery> failsLate = new CompletableFuture<>();
    // The first consumer gives one message, and fails while it waits for the second.
    AtomicInteger receives = new AtomicInteger();
    BlipMQ racing =
        intercepted(
            BlipMQ.class,
            broker,
            "subscribe",
            consumer ->
                intercepted(
                    StandardConsumer.class,
                    (StandardConsumer) consumer,
                    "receiveAsync",
                    next -> receives.incrementAndGet() == 2 ? failsLate : next));
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> {
          await().atMost(LONG).until(() -> receives.get() >= 2);
          failsLate.completeExceptionally(new BlipException.TopicNotFound("deleted"));
          return attempt == 1 ? 500 : 200;
        });
    publish("a");
    try (Webhook _ = Webhook.start(racing, "t", GROUP, endpoint)) {
      await().atMost(LONG).until(() -> bodies.contains("a"));
      assertThat(failsLate).isCompletedExceptionally();
    }
  }

  /** The real object, except that the results of one method are replaced. */
  private static <T> T intercepted(
      Class<T> type, T real, String name, UnaryOperator<Object> replace) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("listen")) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
          }
          Object result = method.invoke(real, arguments);
          return method.getName().equals(name) ? replace.apply(result) : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Test
  void triesTheNextAddressIfOneRefuses() throws IOException {
    try (Socket notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      List<InetSocketAddress> addresses =
          List.of((InetSocketAddress) notListening.getLocalSocketAddress(), server.getAddress());
      try (Socket socket = Sockets.connect(addresses, LONG)) {
        assertThat(socket.getRemoteSocketAddress()).isEqualTo(server.getAddress());
      }
    }
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void theMessagesOfAKeyStayInOrderThroughFailures() throws Exception {
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> attempt == 1 && body.endsWith("3") ? 503 : 200);
    for (int i = 0; i < 600; i++) {
      broker.topic("t").publish(Message.builder("k" + i % 3 + " " + i).key("k" + i % 3).build());
    }
    try (Webhook _ = Webhook.start(broker, "t", GROUP, endpoint)) {
      await().atMost(LONG).until(() -> bodies.stream().distinct().count() == 600);
    }
    for (String key : List.of("k0", "k1", "k2")) {
      List<Integer> numbers =
          bodies.stream()
              .filter(body -> body.startsWith(key))
              .map(body -> Integer.parseInt(body.substring(3)))
              .distinct()
              .toList();
      assertThat(numbers).isSorted().hasSize(200);
    }
  }

  @Test
  void aFailureHoldsUpOnlyItsOwnTopic() throws Exception {
    Endpoint endpoint =
        endpoint((exchange, body, attempt) -> {
          if (body.equals("a") && attempt == 1) {
            await().atMost(LONG).until(() -> bodies.size() == 2);
            return 500;
          }
          return 200;
        });
    for (String name : List.of("a", "b", "c")) {
      broker.topic("shop/" + name).publish(Message.builder(name).key("same").build());
    }
    try (Webhook _ = Webhook.start(broker, "shop/+", GROUP, endpoint)) {
      await().atMost(LONG).until(() -> bodies.size() == 3);
      assertThat(bodies).last().isEqualTo("a");
    }
  }

  @Test
  void nothingGoesToAPrivateAddressUnlessAllowed() throws Exception {
    URI url = endpoint((exchange, body, attempt) -> 200).url();
    publish("secret");
    try (Webhook webhook = Webhook.start(broker, "t", GROUP, Endpoint.of(url, KEY))) {
      await().atMost(LONG).until(() -> webhook.stats().failed() > 0);
      assertThat(webhook.stats().failure().orElseThrow()).contains("127.0.0.1", "not public");
      assertThat(attempts).isEmpty();
    }
  }

  @Test
  void aResponseThatIsNotHttpIsAFailure() throws Exception {
    try (ServerSocket odd = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      threads.execute(() -> {
        try (var socket = odd.accept()) {
          socket.getOutputStream().write("SSH-2.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          socket.getInputStream().readAllBytes();
        } catch (IOException e) {
          // The webhook has closed the connection.
        }
      });
      URI url = URI.create("http://127.0.0.1:" + odd.getLocalPort());
      Endpoint endpoint = Endpoint.of(url, KEY).withPrivateAddresses();
      publish("a");
      try (Webhook webhook = Webhook.start(broker, "t", GROUP.withMaxRetries(0), endpoint)) {
        await().atMost(LONG).until(() -> webhook.stats().failed() == 1);
        assertThat(webhook.stats().failure()).contains("the response is not HTTP");
      }
    }
  }

  @Test
  void wrongEndpointsAreRefused() {
    for (String url :
        List.of(
            "ftp://a/b",
            "https:///b",
            "https://me:secret@a/b",
            "/b",
            "http://a_b:99999/",
            "http://me@a_b/")) {
      assertThatThrownBy(() -> Endpoint.of(URI.create(url), KEY))
          .isInstanceOf(BlipException.InvalidRequest.class);
    }
    Endpoint endpoint = Endpoint.of(URI.create("https://example.org/hook?token=secret"), KEY);
    assertThat(endpoint).hasToString("https://example.org");
    assertThatThrownBy(() -> endpoint.withHeaders(Map.of("a", "b\r\nc: d")))
        .isInstanceOf(BlipException.InvalidRequest.class);
    assertThatThrownBy(() -> endpoint.withHeaders(Map.of("Host", "other")))
        .isInstanceOf(BlipException.InvalidRequest.class);
  }
}
