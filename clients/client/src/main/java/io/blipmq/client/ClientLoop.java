package io.blipmq.client;

import io.blipmq.api.internal.Supervisor;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The client's event loop on Netty 4.2. It outlasts a passing shortage of the program's heap. */
final class ClientLoop extends SingleThreadIoEventLoop {
  private final Consumer<Throwable> failed;

  private ClientLoop(ThreadFactory threads, Consumer<Throwable> failed) {
    super(null, threads, NioIoHandler.newFactory());
    this.failed = failed;
  }

  /** Creates a loop that tells {@code failed}, on its own thread, if a failure ends it. */
  static EventLoop create(ThreadFactory threads, Consumer<Throwable> failed) {
    return new ClientLoop(threads, failed);
  }

  @Override
  protected void run() {
    Runnable turns = super::run;
    try {
      Supervisor.outlastShortage(turns);
    } catch (RuntimeException | Error e) {
      end(e);
    }
  }

  /** Only this client ends. It may be a bridge's, and its daemon goes on. */
  private void end(Throwable cause) {
    Supervisor.taskFailed("client-loop", cause);
    failed.accept(cause);
    var ignored = shutdownGracefully(0, 0, TimeUnit.SECONDS);
    confirmShutdown();
  }
}
