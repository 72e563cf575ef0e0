package io.blipmq.junit;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/** The broker of one test, which JUnit closes. It opens a port when its address is requested. */
@SuppressWarnings("deprecation") // before 5.13, JUnit closes only a CloseableResource
final class TestBroker implements AutoCloseable, ExtensionContext.Store.CloseableResource {
  private final TestClock clock = new TestClock(this::runTimers);
  private final Broker broker;
  private final BlipMQ blipmq;
  private @Nullable Gateway gateway;

  /** Opens the broker, with a manual clock or with the system clock. */
  TestBroker(boolean standsStill) {
    long memory = EmbeddedOptions.inMemory().memoryLimitBytes();
    broker =
        Broker.open(
            BrokerConfig.defaults(memory),
            Optional.empty(),
            standsStill ? clock.environment() : Environment.system());
    blipmq = EmbeddedBroker.ofProgram(broker);
  }

  private void runTimers() {
    broker.runTimers();
  }

  BlipMQ blipmq() {
    return blipmq;
  }

  TestClock clock() {
    return clock;
  }

  synchronized BrokerAddress address() {
    if (gateway == null) {
      var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      try {
        gateway =
            Gateway.start(GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN);
      } catch (IOException e) {
        throw new UncheckedIOException("the test's broker can't listen on " + anyPort, e);
      }
    }
    return new BrokerAddress(gateway.address().getAddress().getHostAddress(), gateway.port());
  }

  @Override
  public synchronized void close() {
    if (gateway != null) {
      gateway.close();
    }
    // A test's messages are discarded on purpose, so this leaves out the warning of a backlog.
    broker.close();
  }
}
