package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** {@code blipmq.listen}: the application's embedded broker has a port. */
final class ListenIT {
  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(BlipAutoConfiguration.class))
          .withPropertyValues("blipmq.listen=0");

  static class Monitor {
    final BlockingQueue<String> got = new LinkedBlockingQueue<>();

    @BlipListener(topic = "readings", group = "monitor")
    void read(String reading) {
      got.add(reading);
    }
  }

  private static ConnectOptions address(BlipMQ broker) {
    return ConnectOptions.to("127.0.0.1:" + broker.port().orElseThrow());
  }

  @Test
  void onePropertyLetsClientsReachTheListeners() {
    application
        .withBean(Monitor.class)
        .run(context -> {
          try (BlipMQ client = BlipMQ.connect(address(context.getBean(BlipMQ.class)))) {
            client.topic("readings").publish("21.5");
          }
          assertThat(context.getBean(Monitor.class).got.poll(50, TimeUnit.SECONDS))
              .isEqualTo("21.5");
        });
  }

  @Test
  void theUrlChoosesTheJournalAndSettingsSetKeys(@TempDir Path folder) {
    application
        .withPropertyValues(
            "blipmq.url=journal:" + folder, "blipmq.server-settings.auth.allowed_api_keys=secret")
        .run(context -> {
          ConnectOptions address = address(context.getBean(BlipMQ.class));
          assertThatThrownBy(() -> BlipMQ.connect(address))
              .isInstanceOf(BlipException.Unauthenticated.class);
          BlipMQ.connect(address.withApiKey("secret")).close();
          assertThat(folder).isNotEmptyDirectory();
        });
  }

  @Test
  void aRemoteBrokerCannotListen() {
    application
        .withPropertyValues("blipmq.url=blip://127.0.0.1:1")
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("blipmq.listen needs an embedded broker"));
  }
}
