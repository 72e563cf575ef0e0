package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.testkit.Fault;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A failure of the program's connection listener is not a failure of the client. */
final class FailingConnectionListenerIT {
  @ParameterizedTest
  @EnumSource
  void theClientStillWaitsForABrokerThatStartsLate(Fault fault) throws InterruptedException {
    int port;
    try (LoopbackBroker earlier = LoopbackBroker.inMemory()) {
      port = earlier.port();
    }
    var refused = new CompletableFuture<Void>();
    ConnectOptions options =
        ConnectOptions.to("127.0.0.1:" + port)
            .withListener(event -> {
              if (event instanceof ConnectionEvent.Disconnected) {
                refused.complete(null);
                fault.raise();
              }
            });
    var connecting =
        CompletableFuture.supplyAsync(() -> RemoteBroker.connect(options, ClientConfig.defaults()));
    refused.join();
    try (LoopbackBroker broker = LoopbackBroker.on("127.0.0.1", port);
        BlipMQ client = connecting.join();
        BlipMQ other = broker.connect()) {
      client.publish("t", "arrives");
      assertThat(other.stats().published()).isEqualTo(1);
    }
  }
}
