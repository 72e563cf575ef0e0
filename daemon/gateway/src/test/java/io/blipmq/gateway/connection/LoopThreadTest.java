package io.blipmq.gateway.connection;

import static org.awaitility.Awaitility.await;

import io.blipmq.core.port.EventLoopThread;
import io.blipmq.gateway.connection.balance.FewestLoops;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class LoopThreadTest {
  @Test
  void anEventLoopRunsSomethingOnceAfterItsTasks() {
    List<String> ran = new CopyOnWriteArrayList<>();
    Runnable last = () -> ran.add("last");
    EventLoopGroup loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
    try {
      loops.execute(() -> {
        loops.execute(() -> ran.add("task"));
        if (Thread.currentThread() instanceof EventLoopThread thread) {
          ran.add("taken " + thread.afterTasks(last) + " " + thread.afterTasks(last));
          ran.add("another " + thread.afterTasks(() -> {}));
        }
      });
      await().until(() -> ran.equals(List.of("taken true true", "another false", "task", "last")));
    } finally {
      var _ = loops.shutdownGracefully();
    }
  }

  @Test
  void anActionIsPromisedBeforeSendingOnlyWhileTheLoopSettles() {
    List<String> ran = new CopyOnWriteArrayList<>();
    Runnable write = () -> ran.add("write");
    EventLoopGroup loops = new EventLoops(1, NioIoHandler.newFactory(), new FewestLoops(1));
    try {
      loops.execute(() -> {
        var thread = (EventLoopThread) Thread.currentThread();
        LoopThread.settle(() -> ran.add("inside " + thread.beforeSending(write)));
        ran.add("outside " + thread.beforeSending(write));
      });
      await().until(() -> ran.equals(List.of("inside true", "write", "outside false")));
    } finally {
      var _ = loops.shutdownGracefully();
    }
  }
}
