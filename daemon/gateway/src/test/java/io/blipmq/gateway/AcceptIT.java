package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.auth.Authenticator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How many waiting connections a listener accepts in one turn of its event loop. */
final class AcceptIT {
  private final BlockingQueue<Turn> turns = new LinkedBlockingQueue<>();
  private final AtomicInteger accepted = new AtomicInteger();

  private record Turn(EventLoop loop, int accepted) {}

  static List<Transport> transports() {
    return List.of(Transport.best(), Transport.jdk());
  }

  @ParameterizedTest
  @MethodSource("transports")
  void acceptsAHundredConnectionsInTwoTurns(Transport transport) throws Exception {
    var config = GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    Protocols protocols = Protocols.all(config, List.of());
    try (RunningGateway engine = RunningGateway.start();
        Gateway gateway =
            Gateway.prepare(
                config, protocols, engine::broker, Authenticator.OPEN, false, transport)) {
      gateway.listen(protocols::of, (_, client) -> count(client));
      connect(gateway, 1);

      // The loop is busy while these clients connect.
      turns.take().loop().submit(() -> connect(gateway, 100)).get();

      assertThat(turns.take().accepted()).isEqualTo(64);
      assertThat(turns.take().accepted()).isEqualTo(36);
    }
  }

  private static int connect(Gateway gateway, int clients) throws IOException {
    for (int i = 0; i < clients; i++) {
      new Socket(gateway.address().getAddress(), gateway.port()).close();
    }
    return clients;
  }

  /** Tasks run at the end of a turn. */
  private boolean count(Channel client) {
    EventLoop loop = client.parent().eventLoop();
    if (accepted.getAndIncrement() == 0) {
      loop.execute(() -> turns.add(new Turn(loop, accepted.getAndSet(0))));
    }
    client.unsafe().closeForcibly();
    return true;
  }
}
