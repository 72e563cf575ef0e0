package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.spi.Logger;
import io.blipmq.testkit.ErrorCheck;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** An error fails a test of this module. SLF4J has no backend here, so Netty uses the JDK's log. */
final class VisibleErrorsTest {
  @Test
  void aLoggedErrorAndAFailedTaskOfNettyAreSeen() {
    Logger.of(VisibleErrorsTest.class).error("event=provoked");
    var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    loop.execute(() -> {
      throw new ArithmeticException();
    });
    loop.shutdownGracefully(0, 1, TimeUnit.MINUTES).syncUninterruptibly();

    assertThatThrownBy(ErrorCheck::endTest)
        .hasMessageContainingAll("[provoked, ArithmeticException]", "A task raised an exception");
  }
}
