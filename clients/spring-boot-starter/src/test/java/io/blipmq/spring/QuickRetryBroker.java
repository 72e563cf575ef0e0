package io.blipmq.spring;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The real broker and gateway in this process, with a short ack deadline and backoff. */
final class QuickRetryBroker implements AutoCloseable {
  private static final GroupSettings DEFAULTS =
      GroupSettings.unchanged()
          .withAckDeadline(Duration.ofMillis(200))
          .withRetryBackoff(Duration.ofMillis(5));

  private final Broker broker;
  private final Gateway gateway;

  QuickRetryBroker(int port) {
    this(on(port), Authenticator.OPEN);
  }

  QuickRetryBroker(GatewayConfig config, Authenticator keys) {
    this(config, keys, Environment.system());
  }

  QuickRetryBroker(GatewayConfig config, Authenticator keys, Environment environment) {
    BrokerConfig usual = BrokerConfig.defaults(64 << 20);
    broker =
        Broker.open(
            usual.withSubscriptions(usual.subscriptions().with(DEFAULTS)),
            Optional.empty(),
            environment);
    try {
      gateway = Gateway.start(config, broker, keys);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static GatewayConfig on(int port) {
    return GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .withEventLoops(1);
  }

  static ApplicationContextRunner applicationFor(int port) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(BlipAutoConfiguration.class))
        .withPropertyValues("blipmq.url=blip://127.0.0.1:" + port);
  }

  ApplicationContextRunner application() {
    return applicationFor(port());
  }

  int port() {
    return gateway.port();
  }

  void runTimers() {
    broker.runTimers();
  }

  /** Returns whether a worker has reported that it has started on a job. */
  boolean hasStartedJob(String topic, String group) {
    Subscription found = broker.findGroup(topic, group).orElseThrow();
    return new SubscriptionReport(found).started() > 0;
  }

  BlipMQ connect() {
    return BlipMQ.connect("127.0.0.1:" + port());
  }

  @Override
  public void close() {
    gateway.close();
    broker.close();
  }
}
