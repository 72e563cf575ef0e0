package io.blipmq.gateway.connection;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.balance.LoopBalance;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EventLoopsTest {
  @ParameterizedTest
  @CsvSource({"16, true", "17, false"})
  void aNewConnectionAvoidsALoopWithManyDeferredHandshakes(int count, boolean stays)
      throws Exception {
    var loops = new EventLoops(2, NioIoHandler.newFactory(), new FirstLoop());
    try {
      EventLoop first = loops.next();
      List<Channel> crowd = new ArrayList<>();
      while (crowd.size() < count) {
        crowd.add(first.register(new NioSocketChannel()).sync().channel());
      }
      var chosen = new CompletableFuture<EventLoop>();
      Runnable step = () -> chosen.complete(loops.next());

      first.execute(() -> crowd.forEach(channel -> ChannelExecutor.of(channel).defer(step)));

      assertThat(chosen.get().equals(first)).isEqualTo(stays);
    } finally {
      loops.shutdownGracefully(0, 1, SECONDS).sync();
    }
  }

  private static final class FirstLoop implements LoopBalance {
    @Override
    public long windowNanos() {
      return Long.MAX_VALUE;
    }

    @Override
    public int place(long nowNanos) {
      return 0;
    }

    @Override
    public Move measured(Work work) {
      return new Move(work.loop(), 0);
    }
  }
}
