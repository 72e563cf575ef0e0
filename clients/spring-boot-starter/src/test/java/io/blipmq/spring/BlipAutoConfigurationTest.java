package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.RetryLaterException;
import io.blipmq.api.codec.Codec;
import io.blipmq.micrometer.BlipMetrics;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.annotation.MergedAnnotations;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.dataformat.cbor.CBORMapper;

/** An application context with a broker inside. */
final class BlipAutoConfigurationTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(BlipAutoConfiguration.class))
          .withPropertyValues("blipmq.url=mem:", "orders.topic=orders");

  record Order(String customer, int cents) {}

  static class Billing {
    final BlockingQueue<Object> got = new LinkedBlockingQueue<>();

    @BlipListener(
        topic = "${orders.topic}",
        group = "billing",
        maxRetries = 1,
        retryBackoff = "5ms")
    void bill(Order order) {
      got.add(order);
      if (order.cents() < 0) {
        throw new IllegalArgumentException("nobody owes " + order.cents());
      }
    }

    @BlipListener(topic = "baskets")
    void unpack(List<Order> orders) {
      got.addAll(orders);
    }

    @BlipListener(topic = "news/+")
    void read(Delivery news) {
      got.add(news.topic() + ": " + news.text());
    }
  }

  @Test
  void listenersGetTypedPayloadsRetriesAndDeadLetters() {
    application
        .withBean(Billing.class)
        .run(context -> {
          BlipMQ broker = context.getBean(BlipMQ.class);
          BlockingQueue<Object> got = context.getBean(Billing.class).got;
          Order good = new Order("ann", 4_990);
          Order bad = new Order("bob", -1);
          broker.topic("orders", Codec.json(Order.class)).publish(good);
          assertThat(got.poll(LONG.toSeconds(), TimeUnit.SECONDS)).isEqualTo(good);
          broker.topic("baskets").publish("[{\"customer\":\"ann\",\"cents\":4990}]");
          assertThat(got.poll(LONG.toSeconds(), TimeUnit.SECONDS)).isEqualTo(good);
          broker.topic("news/today").publish("rain");
          assertThat(got.poll(LONG.toSeconds(), TimeUnit.SECONDS)).isEqualTo("news/today: rain");
          try (Consumer dead = broker.topic("$dlq/orders/billing").subscribe("reader")) {
            broker.topic("orders", Codec.json(Order.class)).publish(bad);
            assertThat(dead.receive(LONG).orElseThrow().text()).contains("bob");
            assertThat(got).containsExactly(bad, bad);
            broker.topic("orders").publish("no order");
            assertThat(dead.receive(LONG).orElseThrow().text()).isEqualTo("no order");
          }
        });
  }

  @Test
  void actuatorSeesTheBroker() {
    application.run(context -> {
      assertThat(context).hasSingleBean(BlipMetrics.class);
      BlipHealth health = context.getBean(BlipHealth.class);
      assertThat(health.health().getStatus()).isEqualTo(Status.UP);
      context.getBean(BlipMQ.class).close();
    });
  }

  @Test
  void theHealthSwitchesApply() {
    application
        .withPropertyValues("management.health.blipmq.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(BlipHealth.class));
    ApplicationContextRunner none =
        application.withPropertyValues("management.health.defaults.enabled=false");
    none.run(context -> assertThat(context).doesNotHaveBean(BlipHealth.class));
    none.withPropertyValues("management.health.blipmq.enabled=true")
        .run(context -> assertThat(context).hasSingleBean(BlipHealth.class));
  }

  @Test
  void listenersSubscribeWithLazyInitialization() {
    application
        .withInitializer(context ->
            context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
        .withBean(Billing.class)
        .run(context ->
            assertThat(context.getBean(BlipMQ.class).stats().subscriptions()).isEqualTo(3));
  }

  record Person(@Nullable String firstName) {}

  static class Greeter {
    final BlockingQueue<List<Person>> got = new LinkedBlockingQueue<>();

    @BlipListener(topic = "people")
    void greet(List<Person> people) {
      got.add(people);
    }
  }

  private void assertReads(ApplicationContextRunner runner, String expected) {
    runner
        .withBean(Greeter.class)
        .run(context -> {
          context
              .getBean(BlipMQ.class)
              .topic("people")
              .publish("[{\"first_name\":\"snake\",\"firstName\":\"camel\"}]");
          assertThat(context.getBean(Greeter.class).got.poll(LONG.toSeconds(), TimeUnit.SECONDS))
              .containsExactly(new Person(expected));
        });
  }

  @Test
  void listenersReadJsonWithTheApplicationsMapper() {
    JsonMapper snake =
        JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();
    ApplicationContextRunner withCbor = application.withBean(CBORMapper.class, CBORMapper::new);
    ApplicationContextRunner withBoth = withCbor.withBean(JsonMapper.class, () -> snake);
    assertReads(withBoth, "snake");
    assertReads(
        withBoth.withPropertyValues("blipmq.listener.use-application-mapper=false"), "camel");
    assertReads(withCbor, "camel");
  }

  static class Jobs {
    @BlipListener(topic = "exports", group = "workers", forJobs = true, maxRetries = 7)
    void work(String job) {}
  }

  static class Limited {
    @BlipListener(topic = "calls", group = "g", maxRetries = 0, rateLimit = 50, maxRunning = 3)
    void work(Delivery job) {
      if (job.attempt() == 1) {
        throw new RetryLaterException(Duration.ZERO);
      }
    }
  }

  @Test
  void aListenerLimitsItsGroupAndRetriesLater() {
    application
        .withBean(Limited.class)
        .run(context -> {
          BlipMQ broker = context.getBean(BlipMQ.class);
          assertThat(broker.topics().groupSettings("calls", "g").toMap())
              .containsEntry("rate_limit", "50")
              .containsEntry("max_running", "3");
          assertThat(broker.enqueue("calls", Message.of("a")).await(LONG)).hasToString("done");
        });
  }

  static class JobsWithoutGroup {
    @BlipListener(topic = "exports", forJobs = true)
    void work(String job) {}
  }

  @Test
  void forJobsAppliesThePresetBelowTheOtherAttributes() {
    application
        .withBean(Jobs.class)
        .run(context ->
            assertThat(
                    context
                        .getBean(BlipMQ.class)
                        .topics()
                        .groupSettings("exports", "workers")
                        .toMap())
                .containsAllEntriesOf(GroupSettings.jobs().withMaxRetries(7).toMap()));
    application
        .withBean(JobsWithoutGroup.class)
        .run(context ->
            assertThat(context).getFailure().hasMessageContaining("forJobs needs a group"));
  }

  static class Wrong {
    @BlipListener(topic = "t", ackDeadline = "soon")
    void work(String job) {}
  }

  @Test
  void aWrongSettingStopsTheStartAndNamesTheMethod() {
    application
        .withBean(Wrong.class)
        .run(context ->
            assertThat(context).getFailure().hasMessageContainingAll("Wrong.work", "soon"));
  }

  @Test
  void theMetadataDescribesEveryProperty() throws IOException {
    List<String> expected = new ArrayList<>(List.of("management.health.blipmq.enabled"));
    for (Class<?> type :
        BlipAutoConfiguration.class.getAnnotation(EnableConfigurationProperties.class).value()) {
      String prefix =
          MergedAnnotations.from(type).get(ConfigurationProperties.class).getString("prefix");
      for (RecordComponent property : type.getRecordComponents()) {
        expected.add(prefix + "." + DataObjectPropertyName.toDashedForm(property.getName()));
      }
    }
    // Spring's own jars have such a file too.
    Path metadata = Path.of("target/classes/META-INF/spring-configuration-metadata.json");
    assertThat(new JsonMapper().readTree(Files.readString(metadata)).get("properties").values())
        .extracting(property -> property.get("name").asString())
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void theApplicationsOwnBrokerIsTaken() {
    try (BlipMQ own = BlipMQ.open()) {
      application
          .withBean(BlipMQ.class, () -> own)
          .run(context -> assertThat(context.getBean(BlipMQ.class)).isSameAs(own));
    }
  }
}
