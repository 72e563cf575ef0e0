package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelException;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class ClientConnectionTest {
  /** Only an internal error is logged with its stack trace. */
  private static Cause endOf(Throwable failure) {
    Incidents incidents = new Incidents(() -> 0);
    EmbeddedChannel channel = new EmbeddedChannel();
    ClientConnection connection = ClientConnection.of(channel);
    connection.reportTo(incidents);
    connection.announced();
    connection.failing(failure);
    channel.finishAndReleaseAll();
    assertThat(incidents.counts()).hasSize(1);
    return incidents.counts().getFirst().cause();
  }

  @Test
  void inputThatOutlastsItsClientIsReportedOnceWithItsSize() {
    Incidents incidents = new Incidents(() -> 0);
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    ClientConnection.of(channel).reportTo(incidents);
    PendingInput input = PendingInput.of(channel);
    input.measureWith(() -> 700);
    input.pending(true);
    input.whenHandled(input::reportDiscarded);

    channel.advanceTimeBy(30, TimeUnit.SECONDS);
    channel.runPendingTasks();
    channel.finishAndReleaseAll();

    assertThat(incidents.counts()).hasSize(1);
    assertThat(incidents.counts().getFirst().example())
        .endsWith("within 30 seconds; discarded at least 700 bytes");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aWrappedSocketErrorIsALostConnection() {
    // The exception takes its text from the native library.
    Epoll.ensureAvailability();
    var reset = new Errors.NativeIoException("epoll_ctl", Errors.ERRNO_ECONNRESET_NEGATIVE);
    assertThat(endOf(new ChannelException(reset))).isEqualTo(Cause.CONNECTION_LOST);
  }

  @Test
  void anyOtherWrappedExceptionIsAnInternalError() {
    assertThat(endOf(new IllegalStateException(new IOException("not the socket's"))))
        .isEqualTo(Cause.INTERNAL_ERROR);
  }
}
