package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.balance.FewestLoops;
import io.netty.channel.nio.NioIoHandler;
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
      loop.execute(() -> {
        loop.execute(() -> order.add("next task"));
        loop.executeAfterEventLoopIteration(() -> order.add("end of turn"));
        long began = System.nanoTime();
        while (System.nanoTime() - began <= EventLoops.TASKS_NANOS) {
          Thread.onSpinWait();
        }
      });

      await().until(() -> order.size() == 2);
      assertThat(order).containsExactly("end of turn", "next task");
    } finally {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }
}
