package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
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
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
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
  void theFirstRefusedAsynchronousPublishOfATopicWarns() throws InterruptedException {
    var one =
        TopicOptions.defaults().withRetention(new Retention(1, 0, Duration.ZERO), WhenFull.FAIL);
    for (BlipMQ blip : List.of(embedded, client)) {
      appender.list.clear();
      for (String name : List.of("async", "batch", "reply")) {
        blip.topics().create(name, one);
        blip.subscribe(name, "g").close();
        blip.publish(name, "fits");
        assertThatThrownBy(() -> blip.publish(name, "throws"))
            .isInstanceOf(BlipException.QueueFull.class);
      }
      assertThat(warnings("publish_failed")).isEmpty();
      Message lost = Message.builder("lost").header(Requester.RESPONSE_TOPIC, "reply").build();

      for (int i = 0; i < 2; i++) {
        assertThat(blip.topic("async").publishAsync(lost)).failsWithin(LONG);
        assertThat(blip.topic("batch").publishBatch(List.of(lost))).failsWithin(LONG);
        assertThat(blip.reply(new Delivery("t", 0, 0, 1, lost), "lost")).failsWithin(LONG);
      }

      assertThat(warnings("publish_failed"))
          .extracting(line -> line.split(" ", -1)[1])
          .containsExactly("topic=async", "topic=batch", "topic=reply");
      List.of("async", "batch", "reply").forEach(blip.topics()::delete);
    }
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
