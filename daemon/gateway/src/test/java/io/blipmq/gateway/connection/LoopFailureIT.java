package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.gateway.connection.balance.FewestLoops;
import io.blipmq.testkit.Fault;
import io.netty.channel.Channel;
import io.netty.channel.IoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An event loop survives its tasks, and tells its owner if it fails itself. */
@Tag("expects:task_failed")
@Tag("expects:thread_failed")
final class LoopFailureIT {
  private final AtomicReference<Runnable> nextPoll = new AtomicReference<>(() -> {});
  private final CompletableFuture<Supervisor.Failure> failed = new CompletableFuture<>();
  private final EventLoops loops =
      new EventLoops(
          1, own -> failing(NioIoHandler.newFactory().newHandler(own)), new FewestLoops(1));

  private IoHandler failing(IoHandler real) {
    return (IoHandler)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {IoHandler.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("run")) {
                nextPoll.getAndSet(() -> {}).run();
              }
              return method.invoke(real, arguments);
            });
  }

  @AfterEach
  void stop() {
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  private void assertServes() {
    assertThat(loops.submit(() -> true).syncUninterruptibly().getNow()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aTimerThatFailsClosesOnlyItsConnection(Fault fault) {
    Channel channel = loops.register(new NioSocketChannel()).syncUninterruptibly().channel();
    var ignored = ChannelExecutor.of(channel).schedule(fault::raise, 1, TimeUnit.MILLISECONDS);
    channel.closeFuture().syncUninterruptibly();
    assertServes();
  }

  @ParameterizedTest
  @EnumSource
  void aLetterThatFailsIsReportedToItsConnection(Fault fault) {
    Channel channel = loops.register(new NioSocketChannel()).syncUninterruptibly().channel();
    var told = new CompletableFuture<Throwable>();
    new Mailbox(ChannelExecutor.of(channel), () -> {}, told::complete)
        .post(
            new Mailbox.Letter() {
              @Override
              protected void read() {
                fault.raise();
              }
            });
    assertThat(told.join()).hasMessage(Fault.TEXT);
  }

  @ParameterizedTest
  @EnumSource
  void theLastTaskOfATurnMayFail(Fault fault) {
    loops
        .submit(() -> ((LoopThread) Thread.currentThread()).afterTasks(fault::raise))
        .syncUninterruptibly();
    assertServes();
    assertServes();
    assertThat(loops.isShuttingDown()).isFalse();
  }

  @Test
  void outlastsAShortage() {
    Runnable shortage =
        () -> {
          throw new OutOfMemoryError(Fault.TEXT);
        };
    nextPoll.set(shortage);
    assertServes();
    await().until(() -> !shortage.equals(nextPoll.get()));
    assertServes();
    assertThat(loops.isShuttingDown()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void tellsItsOwnerOfItsEnd(Fault fault) {
    loops.whenFailed(failed::complete);
    nextPoll.set(fault::raise);
    loops.execute(() -> {});
    assertThat(failed.join().cause()).hasMessage(Fault.TEXT);
    assertThat(failed.join().essential()).isTrue();
  }
}
