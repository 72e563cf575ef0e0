package io.blipmq.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.DetailEvent;
import io.blipmq.gateway.connection.Incidents;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The events that alerts look for reach the log, at a limited rate. */
final class DetailEventsIT {
  private static final String CONNECT = "\u0010\r\0\4MQTT\4\2\0\0\0\1c";
  private static final String PUBLISH = "0\4\0\1tx";
  private static final String MALFORMED = "\0\0";

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getFormattedMessage());
        }
      };

  @Test
  void aMisbehavingClientIsLoggedUnderTheStableNames() throws IOException {
    Logger log = (Logger) LoggerFactory.getLogger(Incidents.class);
    log.setLevel(Level.DEBUG);
    log.addAppender(appender);
    appender.start();
    InetAddress host = InetAddress.getLoopbackAddress();
    Authenticator nobody = Authenticator.OPEN.withoutKey(new Principal("guest", Permissions.NONE));
    try (Broker broker =
            Broker.open(BrokerConfig.defaults(1 << 24), Optional.empty(), Environment.system());
        Gateway gateway =
            Gateway.start(GatewayConfig.on(new InetSocketAddress(host, 0)), broker, nobody);
        Socket client = new Socket(host, gateway.port())) {
      client.getOutputStream().write((CONNECT + PUBLISH + MALFORMED).getBytes(ISO_8859_1));
      client.getInputStream().readAllBytes();
      await()
          .until(
              () -> lines.stream().anyMatch(line -> line.startsWith("event=protocol_error peer=")));
      assertThat(lines)
          .contains("event=not_permitted principal=guest what=\"publish to t\"")
          .anyMatch(line -> line.startsWith("event=publish_refused client=c reason="));

      for (int i = 0; i < 1_000; i++) {
        gateway.stats().incidents().log(DetailEvent.WILL_REFUSED, "c", "t", "full");
      }
      assertThat(lines)
          .filteredOn(line -> line.startsWith("event=will_refused"))
          .hasSizeBetween(20, 50);
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }
}
