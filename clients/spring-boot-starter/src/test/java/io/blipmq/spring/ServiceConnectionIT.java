package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.testcontainers.lifecycle.TestcontainersLifecycleApplicationContextInitializer;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.boot.testcontainers.service.connection.ServiceConnectionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.testcontainers.containers.GenericContainer;

/** The build has no Docker engine, so the container is a real broker in this process. */
final class ServiceConnectionIT {
  private static final String KEY = "0123456789abcdef0123456789abcdef";

  static final class LocalContainer extends GenericContainer<LocalContainer> {
    private final String log;
    private @Nullable BlipMQ broker;

    LocalContainer(String log) {
      super("blipmq:latest");
      this.log = log;
    }

    @Override
    public void start() {
      if (broker == null) {
        BrokerSettings settings =
            BrokerSettings.defaults()
                .withListen("0")
                .withServerSetting("auth.allowed_api_keys", KEY);
        broker = BlipMQ.open(EmbeddedOptions.inMemory(), settings);
      }
    }

    @Override
    public boolean isRunning() {
      return broker != null;
    }

    @Override
    public void stop() {
      Objects.requireNonNull(broker).close();
    }

    @Override
    public String getHost() {
      return "127.0.0.1";
    }

    @Override
    public Integer getMappedPort(int port) {
      assertThat(port).isEqualTo(7878);
      return Objects.requireNonNull(broker).port().orElseThrow();
    }

    @Override
    public String getLogs() {
      return log;
    }

    /** The inherited method would ask Docker for the image. */
    @Override
    public String getDockerImageName() {
      return "blipmq:latest";
    }

    @Override
    public String toString() {
      return getDockerImageName();
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class GeneratedKey {
    /** Logs the line that the image's entry point prints. */
    @Bean
    @ServiceConnection("blipmq")
    LocalContainer container() throws IOException {
      String script = Files.readString(Path.of("../../distribution/image/container"));
      Matcher echo = Pattern.compile("echo \"(.*API key.*)\"").matcher(script);
      assertThat(echo.find()).isTrue();
      return new LocalContainer(echo.group(1).replace("$key_file", "/file").replace("$key", KEY));
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class OwnKey {
    @Bean
    @ServiceConnection("blipmq")
    LocalContainer container() {
      return new LocalContainer("").withEnv("BLIPMQ_ALLOWED_API_KEYS", KEY + ",other");
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {GeneratedKey.class, OwnKey.class})
  void theApplicationUsesTheContainersAddressAndKey(Class<?> configuration) {
    new ApplicationContextRunner()
        .withInitializer(new TestcontainersLifecycleApplicationContextInitializer())
        .withConfiguration(
            AutoConfigurations.of(
                BlipAutoConfiguration.class, ServiceConnectionAutoConfiguration.class))
        .withUserConfiguration(configuration)
        .run(context -> {
          BlipMQ inside = Objects.requireNonNull(context.getBean(LocalContainer.class).broker);
          try (Consumer consumer = inside.topic("t").subscribe()) {
            context.getBean(BlipMQ.class).topic("t").publish("hello");
            assertThat(consumer.receive().text()).isEqualTo("hello");
          }
        });
  }
}
