package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The warnings for a Java program's mistakes, embedded and remote. */
final class MistakeWarningsIT {
  private static final Duration LONG = Duration.ofSeconds(60);

  private final Logger log = (Logger) LoggerFactory.getLogger("io.blipmq.api.internal");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  private final AtomicLong nanos = new AtomicLong();
  private final Broker broker =
      Broker.open(
          BrokerConfig.defaults(64 << 20),
          Optional.empty(),
          new Environment(nanos::get, InstantSource.system(), new Random(1), true));
  private final BlipMQ embedded = new EmbeddedBroker(broker);
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
  private Gateway gateway;
  private BlipMQ client;

  @BeforeEach
  void connect() throws IOException {
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    gateway =
        Gateway.start(GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN);
    client = BlipMQ.connect("127.0.0.1:" + gateway.port());
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    log.setLevel(Level.WARN);
    log.addAppender(appender);
  }

  @AfterEach
  void close() {
    testEnded.complete(null);
    log.detachAppender(appender);
    log.setLevel(null);
    client.close();
    gateway.close();
    broker.close();
  }

  private List<String> warnings(String event) {
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.startsWith("event=" + event + " "))
        .toList();
  }

  /** Publishes 300 messages to a listener that stops itself in its second call. */
  private static void stopWithBacklog(BlipMQ bus, QoS qos, boolean closes)
      throws InterruptedException {
    var own = new CompletableFuture<Listening>();
    Listening news =
        bus.subscribe(
            "news/#",
            story -> {
              Runnable stop = closes ? own.join()::close : own.join()::unsubscribe;
              if (story.text().equals("2")) {
                stop.run();
              }
            });
    for (int i = 1; i <= 300; i++) {
      bus.publish("news/sport", Message.builder(String.valueOf(i)).qos(qos).build());
    }
    own.complete(news);
    news.ended().join();
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void closingAnEmbeddedListenerWarnsOnceOfItsBacklog(QoS qos) throws InterruptedException {
    stopWithBacklog(embedded, qos, false);
    stopWithBacklog(client, qos, true);
    try (Listening news = embedded.subscribe("news/#", _ -> {})) {
      embedded.publish("news/sport", Message.builder("2:1").qos(qos).build());
      assertThat(news.drain(LONG)).isTrue();
    }
    assertThat(warnings("backlog_discarded")).isEmpty();

    stopWithBacklog(embedded, qos, true);
    stopWithBacklog(embedded, qos, true);
    assertThat(warnings("backlog_discarded"))
        .singleElement()
        .asString()
        .contains("topic=news/# ", "with 298 messages left", "drain");
  }

  /** Starts a listener whose first call lasts until the test ends, and gives it ten messages. */
  private Listening fallBehind(BlipMQ bus, Consumer consumer, QoS qos) throws InterruptedException {
    var began = new CompletableFuture<Void>();
    Listening listening =
        consumer.onMessage(_ -> {
          began.complete(null);
          testEnded.join();
        });
    for (int i = 0; i < 10; i++) {
      bus.publish("game", Message.builder("event").qos(qos).build());
    }
    began.join();
    return listening;
  }

  private void assertWarnedOfNine(String subject) {
    assertThat(warnings("backlog_discarded"))
        .singleElement()
        .asString()
        .contains(subject + " reason=", "with 9 messages left", "drain");
  }

  @ParameterizedTest
  @CsvSource({
    "AT_MOST_ONCE,true",
    "AT_MOST_ONCE,false",
    "AT_LEAST_ONCE,true",
    "AT_LEAST_ONCE,false"
  })
  void closingAListenersConsumerOrOnlyItsBrokerWarns(QoS qos, boolean onlyBroker)
      throws InterruptedException {
    Consumer events = embedded.topic("game").subscribe(SubscribeOptions.unnamed());
    fallBehind(embedded, events, qos);
    if (!onlyBroker) {
      events.close();
      assertWarnedOfNine("topic=game");
    }
    embedded.close();
    assertWarnedOfNine("topic=game");
  }

  @ParameterizedTest
  @CsvSource({
    "AT_MOST_ONCE,true",
    "AT_MOST_ONCE,false",
    "AT_LEAST_ONCE,true",
    "AT_LEAST_ONCE,false"
  })
  void aGroupInMemoryLosesItsBacklogOnlyWithTheBroker(QoS qos, boolean leaves)
      throws InterruptedException {
    Consumer events = embedded.subscribe("game", "score");
    fallBehind(embedded, events, qos);
    if (leaves) {
      events.close();
    }
    assertThat(warnings("backlog_discarded")).isEmpty();
    embedded.close();
    assertWarnedOfNine("topic=game group=score");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void expiredMessagesAreNoBacklog(boolean inGroup) throws InterruptedException {
    Consumer events = inGroup ? embedded.subscribe("game", "score") : embedded.subscribe("game");
    fallBehind(embedded, events, QoS.AT_LEAST_ONCE);
    for (int i = 0; i < 5; i++) {
      embedded.publish("game", Message.builder("position").ttl(Duration.ofSeconds(1)).build());
    }
    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    embedded.close();
    assertWarnedOfNine(inGroup ? "topic=game group=score" : "topic=game");
  }

  @ParameterizedTest
  @CsvSource({"300,1", "1,11000"})
  void aWideOrLongBacklogOfExpiredMessagesIsNoLoss(int topics, int each)
      throws InterruptedException {
    fallBehind(embedded, embedded.subscribe("game/#"), QoS.AT_LEAST_ONCE);
    for (int i = 0; i < topics * each; i++) {
      Message position = Message.builder("position").ttl(Duration.ofSeconds(1)).build();
      embedded.publish("game/" + i % topics, position);
    }
    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    embedded.close();
    assertWarnedOfNine("topic=game/#");
  }

  @Test
  void aProgramThatEndsWhenItsLastCallSaysSoGetsNoWarning() throws InterruptedException {
    var done = new CompletableFuture<Void>();
    try (BlipMQ bus = BlipMQ.open();
        Consumer events = bus.subscribe("game", "score")) {
      events.onMessage(_ -> {
        done.complete(null);
        testEnded.join();
      });
      bus.publish("game", "over");
      done.join();
    }
    assertThat(warnings("backlog_discarded")).isEmpty();
  }

  @Test
  void aGroupWithAJournalLosesOnlyQos0(@TempDir Path folder) throws InterruptedException {
    try (BlipMQ bus = BlipMQ.open(EmbeddedOptions.journaled(folder.resolve("kept")))) {
      fallBehind(bus, bus.subscribe("game", "score"), QoS.AT_LEAST_ONCE);
    }
    assertThat(warnings("backlog_discarded")).isEmpty();
    try (BlipMQ bus = BlipMQ.open(EmbeddedOptions.journaled(folder.resolve("mixed")))) {
      fallBehind(bus, bus.subscribe("game", "score"), QoS.AT_MOST_ONCE);
      bus.publish("game", "kept");
    }
    assertWarnedOfNine("topic=game group=score");
  }

  @Test
  void closingIsSilentIfNoListenerLosesAMessage() throws InterruptedException {
    embedded.subscribe("game");
    embedded.subscribe("game", "without-listener");
    fallBehind(embedded, embedded.subscribe("game"), QoS.AT_LEAST_ONCE).unsubscribe();
    fallBehind(embedded, embedded.subscribe("game", "gone"), QoS.AT_LEAST_ONCE).unsubscribe();
    try (Consumer deleted = embedded.subscribe("game", "deleted")) {
      fallBehind(embedded, deleted, QoS.AT_LEAST_ONCE);
    }
    assertThat(broker.deleteGroup("game", "deleted")).isTrue();
    try (Consumer first = embedded.subscribe("game", "score")) {
      fallBehind(embedded, first, QoS.AT_LEAST_ONCE);
    }
    assertThat(embedded.subscribe("game", "score").onMessage(_ -> {}).drain(LONG)).isTrue();

    embedded.close();
    assertThat(warnings("backlog_discarded")).isEmpty();
  }

  private void enqueue(String topic, int jobs) throws InterruptedException {
    for (int i = 0; i < jobs; i++) {
      embedded.enqueue(topic, Message.of("job " + i));
    }
  }

  /** Moves the broker's clock, past deadlines and backoffs, until the consumer gets a message. */
  private int nextAttempt(Consumer consumer) {
    return await()
        .atMost(LONG)
        .until(
            () -> {
              // A round trip keeps the clock from running ahead of a slow connection.
              consumer.positions();
              nanos.addAndGet(5_000_000_000L);
              broker.runTimers();
              return consumer.tryReceive();
            },
            Optional::isPresent)
        .orElseThrow()
        .attempt();
  }

  @Test
  void theBrokerAndTheClientEachWarnOnceOfAStar() throws InterruptedException {
    embedded.subscribe("a/*").close();
    assertThat(warnings("not_a_wildcard")).singleElement().asString().contains("topic=a/* ");

    client.subscribe("a/*", "g").close();
    Consumer literal = client.subscribe("a/*");
    embedded.publish("a/b", "no");
    embedded.publish("a/*", "yes");

    assertThat(literal.receive().text()).isEqualTo("yes");
    assertThat(warnings("not_a_wildcard")).hasSize(2);
  }

  @Test
  void namesNeitherFloodTheLogNorForgeItsLines() {
    for (int i = 0; i < 150; i++) {
      embedded.subscribe(i + "\n\" x=y/*").close();
    }

    assertThat(warnings("not_a_wildcard"))
        .hasSize(100)
        .first()
        .asString()
        .startsWith("event=not_a_wildcard topic=\"0\\n\\\" x=y/*\" reason=");
  }

  @ParameterizedTest(name = "remote: {0}")
  @ValueSource(booleans = {false, true})
  void aLoopThatNeverAcknowledgesIsWarnedOnce(boolean remote) throws InterruptedException {
    Consumer consumer = (remote ? client : embedded).subscribe("t");
    enqueue("t", 1);

    for (int attempt = 1; attempt <= 3; attempt++) {
      assertThat(nextAttempt(consumer)).isEqualTo(attempt);
      int expected = attempt == 1 ? 0 : 1;
      await().atMost(LONG).until(() -> warnings("never_acknowledged").size() == expected);
    }
  }

  @ParameterizedTest(name = "remote: {0}")
  @ValueSource(booleans = {false, true})
  void aConsumerThatHasSettledIsNotWarned(boolean remote) throws InterruptedException {
    Consumer acknowledging = (remote ? client : embedded).subscribe("t");
    Consumer retrying = (remote ? client : embedded).subscribe("u");
    enqueue("t", 2);
    enqueue("u", 1);
    retrying.nack(retrying.receive());
    acknowledging.ack(acknowledging.receive());
    acknowledging.receive();

    assertThat(nextAttempt(acknowledging)).isEqualTo(2);
    assertThat(nextAttempt(retrying)).isGreaterThan(1);
    assertThat(warnings("never_acknowledged")).isEmpty();
  }

  @Test
  void anotherConsumersFailureCausesNoWarning() throws InterruptedException {
    Consumer first = embedded.subscribe("t", "g");
    enqueue("t", 1);
    first.receive();

    assertThat(nextAttempt(embedded.subscribe("t", "g"))).isEqualTo(2);
    assertThat(warnings("never_acknowledged")).isEmpty();
  }

  @ParameterizedTest(name = "remote: {0}")
  @ValueSource(booleans = {false, true})
  void onlyAFilterThatReplacesItsGroupsIsReported(boolean remote) {
    BlipMQ blip = remote ? client : embedded;
    SubscribeOptions group = SubscribeOptions.group("g");
    blip.subscribe("t", group.withFilter("key == 'a'")).close();
    try (Consumer _ = blip.subscribe("t", group.withFilter("key=='a'"))) {
      blip.subscribe("t", group.withFilter("key == 'ignored'")).close();
    }
    assertThat(warnings("group_filter_replaced")).isEmpty();

    blip.subscribe("t", group.withFilter("key == 'b'")).close();

    assertThat(warnings("group_filter_replaced"))
        .singleElement()
        .asString()
        .contains("topic=t group=g ");
  }

  @ParameterizedTest(name = "remote: {0}")
  @ValueSource(booleans = {false, true})
  void theFirstWorkerReportsTheJobsThatAreGone(boolean remote) throws InterruptedException {
    enqueue("t", 3_000);

    Consumer worker = (remote ? client : embedded).subscribe("t", "workers");

    assertThat(worker.receive().text()).isEqualTo("job 1976");
    assertThat(warnings("group_started_late"))
        .singleElement()
        .asString()
        .contains("topic=t group=workers ", "1,976 messages");
  }

  @Test
  void aGroupThatMissesNothingUnintendedIsNotReported() throws InterruptedException {
    embedded
        .topics()
        .create(
            "limited",
            TopicOptions.defaults().withRetention(Retention.ofMessages(5), WhenFull.EVICT_OLDEST));
    enqueue("limited", 10);
    enqueue("few", 1_024);
    enqueue("many", 1_100);

    embedded.subscribe("limited", "g").close();
    embedded.subscribe("few", "g").close();
    embedded
        .subscribe("many", SubscribeOptions.group("g").from(new StartPosition.Latest()))
        .close();

    assertThat(warnings("group_started_late")).isEmpty();
  }
}
