package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.server.config.ServerConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A webhook's longest backoff is 12 hours only if the broker's is not configured. */
final class WebhookBackoffIT {
  private static final String WEBHOOK =
      "name=crm;topic=t;url=http://127.0.0.1:1/;secret=whsec_Y2hlY2tjaGVja2NoZWNrY2hlY2tjaGVja2NoZWNr";

  private static Optional<Duration> ownLimit(Map<String, String> options) throws Exception {
    ServerConfig config =
        ServerConfig.load(Optional.empty(), Map.of("BLIPMQ_CONNECTORS_WEBHOOKS", WEBHOOK), options);
    try (Broker broker =
            Broker.open(BrokerConfig.defaults(1 << 24), Optional.empty(), Environment.system());
        Connectors _ = Connectors.start(config.connectors(), broker)) {
      return broker.admin().groupSettings("t", "webhook-crm").retryBackoffMax();
    }
  }

  @Test
  void warnsOnlyIfTheBrokersLimitApplies() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(Connectors.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
    try {
      ownLimit(Map.of());
      assertThat(lines.list).isEmpty();
      ownLimit(Map.of("delivery.retry_backoff_max_ms", "200"));
      assertThat(lines.list).hasSize(1);
      assertThat(lines.list.getFirst().getFormattedMessage())
          .startsWith("event=webhook_backoff_limited webhook=crm ");
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }
  }

  @Test
  void theGroupFollowsAConfiguredLimit() throws Exception {
    assertThat(ownLimit(Map.of("delivery.retry_backoff_max_ms", "200"))).isEmpty();
    assertThat(ownLimit(Map.of())).contains(Duration.ofHours(12));
  }
}
