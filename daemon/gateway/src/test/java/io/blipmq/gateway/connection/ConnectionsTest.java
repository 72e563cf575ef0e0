package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.channel.Channel;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ConnectionsTest {
  private final Connections connections = new Connections(1_000, false, new GatewayStats());
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final SingleThreadIoEventLoop loop =
      new SingleThreadIoEventLoop(null, Thread.ofPlatform().factory(), LocalIoHandler.newFactory());

  @AfterEach
  void close() {
    released.complete(true);
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  private ClientConnection connect() {
    Channel channel = new LocalChannel();
    loop.register(channel).syncUninterruptibly();
    assertThat(connections.admit(channel)).isTrue();
    return ClientConnection.of(channel);
  }

  private static void logIn(ClientConnection connection, String name) {
    connection.introduced("mqtt", new Principal(name, Permissions.NONE), "");
  }

  @Test
  void aRevocationQueuesOneTaskAndFindsALoginThatIsUnderWay() {
    for (int i = 0; i < 100; i++) {
      logIn(connect(), "key" + i);
    }
    ClientConnection late = connect();
    loop.execute(() -> {
      released.join();
      logIn(late, "key7");
    });
    await().until(() -> loop.pendingTasks() == 0);

    connections.review((held, clientId) ->
        Optional.of(held.permissions())
            .filter(any -> !Set.of("key7", "key8").contains(held.name())));

    assertThat(loop.pendingTasks()).isOne();
    released.complete(true);
    await().until(() -> connections.all().size() == 98);
    assertThat(connections.all())
        .map(each -> each.principal().name())
        .doesNotContain("key7", "key8");
    assertThat(late.closingCause()).hasValue(Cause.KEY_REVOKED);
  }
}
