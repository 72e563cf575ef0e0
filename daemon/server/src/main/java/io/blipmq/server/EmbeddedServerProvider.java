package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.spi.BrokerProvider;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.gateway.CannotListenException;
import io.blipmq.gateway.Gateway;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.EmbeddedConfig;
import io.blipmq.server.config.ServerConfig;
import java.util.Objects;
import java.util.Optional;

/**
 * Opens embedded brokers that {@linkplain BrokerSettings#withListen listen on a port}. Each is a
 * {@link BlipServer}, as the daemon is, but leaves logging, signals and the exit to the program.
 */
public final class EmbeddedServerProvider implements BrokerProvider {
  /** For ServiceLoader. */
  public EmbeddedServerProvider() {}

  @Override
  public Optional<BlipMQ> open(EmbeddedOptions options, BrokerSettings settings) {
    return settings.listen().map(listen -> start(listen, options, settings));
  }

  private static BlipMQ start(String listen, EmbeddedOptions options, BrokerSettings settings) {
    requireNetty();
    BackgroundWork.avoidCarriers();
    try {
      ServerConfig config = EmbeddedConfig.load(listen, options, settings);
      Logger log = Logger.of(EmbeddedServerProvider.class);
      config.warnings().forEach(each -> log.warn("event=config_warning reason=\"{}\"", each));
      BlipServer server = BlipServer.embed(config);
      Broker broker = server.broker();
      return EmbeddedBroker.listening(
          broker,
          server.port(),
          server::close,
          (topics, ttl) -> Gateway.browserToken(broker, topics, ttl));
    } catch (ConfigException e) {
      throw new BlipException.InvalidRequest(String.join("\n", e.problems()));
    } catch (StartFailedException e) {
      throw translate(e);
    }
  }

  private static void requireNetty() {
    try {
      Class.forName("io.netty.channel.IoHandler");
    } catch (ClassNotFoundException e) {
      var explained =
          new NoClassDefFoundError(
              "an embedded broker with a port needs Netty 4.2, but this program has an older one,"
                  + " as under Spring Boot 3; set netty.version to a 4.2 release, or import that"
                  + " io.netty:netty-bom first");
      explained.initCause(e);
      throw explained;
    }
  }

  /** Rewords a failure: the daemon's advice names its command line, which a program lacks. */
  private static BlipException translate(StartFailedException e) {
    String text = String.valueOf(e.getMessage());
    if (e.getCause() instanceof BlipException cause) {
      return text.equals(cause.getMessage()) ? cause : BlipException.of(cause.code(), text);
    }
    if (e.getCause() instanceof CannotListenException listen) {
      Throwable reason = Objects.requireNonNullElse(listen.getCause(), listen);
      return new BlipException.Conflict(
          "cannot listen on %s: %s; choose another address or port"
              .formatted(StartReport.text(listen.address()), reason.getMessage()));
    }
    return new BlipException.InvalidRequest(text);
  }
}
