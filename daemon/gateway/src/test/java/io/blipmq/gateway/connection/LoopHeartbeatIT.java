package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.core.port.Heartbeat;
import io.blipmq.gateway.connection.balance.FewestLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An event loop's heartbeat tells a blocked loop from an idle one. */
final class LoopHeartbeatIT {
  private final EventLoops loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
  private final Heartbeat heartbeat = loops.heartbeats().getFirst();
  private final Semaphore gate = new Semaphore(0);

  @AfterEach
  void stop() {
    gate.release();
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    assertThat(heartbeat.step()).isEqualTo(Heartbeat.IDLE);
  }

  @Test
  void showsABlockedTask() {
    loops.execute(gate::acquireUninterruptibly);
    assertBusyUntilReleased();
  }

  @Test
  void eachTaskOfATurnIsProgress() {
    List<Long> steps = new CopyOnWriteArrayList<>();
    loops.execute(() -> {
      for (int i = 0; i < 3; i++) {
        loops.execute(() -> steps.add(heartbeat.step()));
      }
    });
    await().until(() -> steps.size() == 3);
    assertThat(steps).doesNotHaveDuplicates().doesNotContain(Heartbeat.IDLE);
  }

  @Test
  void showsABlockedSocketEvent() throws Exception {
    Channel listener =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel accepted) {
                    gate.acquireUninterruptibly();
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
    try (Socket client = new Socket()) {
      client.connect(listener.localAddress());
      assertBusyUntilReleased();
    }
  }

  private void assertBusyUntilReleased() {
    await().until(gate::hasQueuedThreads);
    assertThat(heartbeat.step()).isNotEqualTo(Heartbeat.IDLE);
    gate.release();
    await().until(() -> heartbeat.step() == Heartbeat.IDLE);
  }
}
