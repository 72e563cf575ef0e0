package io.blipmq.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class TurnTest {
  private final Semaphore permits = new Semaphore(1, true);
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicBoolean left = new AtomicBoolean();
  private final Turn turn = new Turn(permits, left::get, nanos::get);

  @Test
  void aWaitingRequestGoesFirstAfterASliceAndItsTimeDoesNotCount() throws InterruptedException {
    turn.begin();
    AtomicBoolean served = new AtomicBoolean();
    Thread other =
        Thread.startVirtualThread(() -> {
          permits.acquireUninterruptibly();
          served.set(true);
          pass(Duration.ofMinutes(5));
          permits.release();
        });
    await().until(permits::hasQueuedThreads);
    turn.pause();
    assertThat(served).isFalse();

    pass(Duration.ofMillis(10));
    turn.pause();
    assertThat(served).isTrue();
    assertThat(permits.availablePermits()).isZero();
    other.join();

    pass(Duration.ofMillis(59_990));
    turn.pause();
    pass(Duration.ofMillis(1));
    assertThatThrownBy(turn::pause).isInstanceOf(BlipException.TimedOut.class);
  }

  @Test
  void workEndsWhenItsClientHasLeft() {
    turn.begin();
    turn.pause();
    left.set(true);
    assertThatThrownBy(turn::pause).isInstanceOf(BlipException.Disconnected.class);
    turn.end();
    assertThat(permits.availablePermits()).isOne();
  }

  private void pass(Duration time) {
    nanos.addAndGet(time.toNanos());
  }
}
