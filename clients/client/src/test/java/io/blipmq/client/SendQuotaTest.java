package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

final class SendQuotaTest {
  private static final long LONG = TimeUnit.SECONDS.toNanos(30);

  @Test
  void grantsMoreThanThereIsOnlyWhenEmpty() throws InterruptedException {
    SendQuota quota = new SendQuota(100);
    assertThat(quota.take(1, 0)).isTrue();
    assertThat(quota.take(500, 0)).isFalse();
    quota.give(1);
    assertThat(quota.take(500, 0)).isTrue();
    assertThat(quota.usedBytes()).isEqualTo(500);
  }

  @Test
  void wakesWhoWaitsOnceThereIsRoom() throws InterruptedException {
    SendQuota quota = new SendQuota(100);
    assertThat(quota.take(100, 0)).isTrue();
    AtomicInteger granted = new AtomicInteger();
    Thread waiter =
        Thread.ofPlatform()
            .start(() -> {
              try {
                granted.set(quota.take(60, LONG) ? 1 : 2);
              } catch (InterruptedException e) {
                granted.set(3);
              }
            });
    Awaitility.await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    quota.give(50);
    Awaitility.await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    assertThat(granted).hasValue(0);
    quota.give(10);
    waiter.join();
    assertThat(granted).hasValue(1);
  }

  @Test
  void aSmallRequestDoesNotPassALargeOneThatWaits() throws Exception {
    SendQuota quota = new SendQuota(100);
    assertThat(quota.take(50, 0)).isTrue();
    var large = new FutureTask<>(() -> quota.take(90, LONG));
    Thread waiter = Thread.ofPlatform().start(large);
    Awaitility.await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);

    boolean passed = quota.take(20, 1);
    quota.give(quota.usedBytes());

    assertThat(passed).isFalse();
    assertThat(large.get()).isTrue();
  }

  @Test
  void lendsUpToTwiceTheRoomToWhoMustNotWait() {
    SendQuota quota = new SendQuota(100);
    assertThat(quota.takeAtOnce(100)).isTrue();
    assertThat(quota.takeAtOnce(100)).isTrue();
    assertThat(quota.takeAtOnce(1)).isFalse();
  }

  @Test
  void sendsEverybodyAwayWhenClosed() throws InterruptedException {
    SendQuota quota = new SendQuota(100);
    assertThat(quota.take(100, 0)).isTrue();
    CountDownLatch refused = new CountDownLatch(1);
    Thread.ofVirtual()
        .start(() -> {
          try {
            if (!quota.take(1, LONG)) {
              refused.countDown();
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    quota.close();
    assertThat(refused.await(30, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void givesUpWhenInterrupted() throws InterruptedException {
    SendQuota quota = new SendQuota(100);
    assertThat(quota.take(100, 0)).isTrue();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> quota.take(1, LONG)).isInstanceOf(InterruptedException.class);
    assertThat(Thread.interrupted()).isFalse();
  }
}
