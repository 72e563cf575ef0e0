package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.balance.FewestLoops;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.ArrayList;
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
  void anActiveConnectionWaitsUntilEarlierInputIsDelivered() {
    var loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
    var loop = (EventLoops.Loop) loops.next();
    var channel = new NioSocketChannel();
    List<String> order = new CopyOnWriteArrayList<>();
    try {
      loop.register(channel).syncUninterruptibly();
      new BufferMemory(1 << 20, new GatewayStats()).install(channel);
      Runnable note = () -> order.add(loop.scheduler().isInputAhead() ? "waits" : "reads");
      loop.execute(() -> {
        channel.unsafe().recvBufAllocHandle().lastBytesRead(16 << 20);
        runLongTask(loop, new ArrayList<>());
        loop.execute(note);
        loop.execute(() -> {
          var _ = loop.schedule(note, 0, TimeUnit.SECONDS);
        });
      });

      await().until(() -> order.size() == 2);
      assertThat(order).containsExactly("waits", "reads");
    } finally {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }

  private static void runLongTask(EventLoops.Loop loop, List<String> order) {
    loop.execute(() -> order.add("next task"));
    loop.executeAfterEventLoopIteration(() -> order.add("end of turn"));
    long began = System.nanoTime();
    while (System.nanoTime() - began <= LoopScheduler.TASKS_NANOS) {
      Thread.onSpinWait();
    }
  }
}
