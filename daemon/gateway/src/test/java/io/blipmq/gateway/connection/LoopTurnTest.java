package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.balance.FewestLoops;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LoopTurnTest {
  @Test
  void aTurnEndsOnceItsTasksHaveUsedUpTheirTime() {
    var loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
    var loop = (EventLoops.Loop) loops.next();
    List<String> order = new CopyOnWriteArrayList<>();
    try {
      loop.execute(() -> runLongTask(loop, order));

      await().until(() -> order.size() == 2);
      assertThat(order).containsExactly("end of turn", "next task");
    } finally {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }

  /** Otherwise a publisher's burst would outrun its deliveries, and overflow the queues. */
  @Test
  @SuppressWarnings("deprecation") // Netty deprecates the handle that its transports use
  void inputEarnsTimeForItsDeliveriesInThatTurnOnly() {
    var loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
    var loop = (EventLoops.Loop) loops.next();
    var channel = new NioSocketChannel();
    List<String> order = new CopyOnWriteArrayList<>();
    try {
      loop.register(channel).syncUninterruptibly();
      new BufferMemory(1 << 20, new GatewayStats()).install(channel);
      loop.execute(() -> {
        channel.unsafe().recvBufAllocHandle().lastBytesRead(16 << 20);
        runLongTask(loop, order);
      });
      await().until(() -> order.size() == 2);
      assertThat(order).containsExactly("next task", "end of turn");

      loop.execute(() -> runLongTask(loop, order));
      await().until(() -> order.size() == 4);
      assertThat(order).endsWith("end of turn", "next task");
    } finally {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }

  /** Otherwise a publisher of small batches would outrun thousands of subscribers. */
  @Test
  void inputEarnsTimeForEachTaskThatItCauses() throws IOException {
    var loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
    var loop = (EventLoops.Loop) loops.next();
    var listener = new NioServerSocketChannel();
    List<String> order = new CopyOnWriteArrayList<>();
    var fanOut =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext ctx, Object accepted) {
            ((NioSocketChannel) accepted).unsafe().closeForcibly();
            loop.execute(() -> runLongTask(loop, order));
            loop.execute(() -> order.add("delivery"));
            for (int i = 0; i < 30_000; i++) {
              loop.execute(() -> {});
            }
          }
        };
    listener.pipeline().addLast(fanOut);
    try (var client = new Socket()) {
      loop.register(listener).syncUninterruptibly();
      listener
          .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .syncUninterruptibly();
      client.connect(listener.localAddress());

      await().until(() -> order.size() == 3);
      assertThat(order).containsExactly("delivery", "end of turn", "next task");
    } finally {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }

  private static void runLongTask(EventLoops.Loop loop, List<String> order) {
    loop.execute(() -> order.add("next task"));
    loop.executeAfterEventLoopIteration(() -> order.add("end of turn"));
    long began = System.nanoTime();
    while (System.nanoTime() - began <= TaskBudget.TURN_NANOS) {
      Thread.onSpinWait();
    }
  }
}
