package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class GroupDelayTest {
  private static final long SYNC_NANOS = 5_000_000;

  private final GroupDelay delay = new GroupDelay(this::waiting, this::now, this::pause);
  private long now;
  private int waiting;

  /** The number of confirmed clients that will send again, one in each pause. */
  private int returning;

  @Test
  void joinsTheConfirmedClientsToThoseThatWait() {
    waiting = 20;
    returning = 10;
    delay.synced(SYNC_NANOS, 10);
    delay.await();

    assertThat(waiting).isEqualTo(30);
    assertThat(now).isLessThan(SYNC_NANOS / 4);
  }

  @Test
  void neverDelaysALoneClient() {
    delay.synced(SYNC_NANOS, 1);
    waiting = 1;
    delay.await();

    assertThat(now).isZero();
  }

  @Test
  void neverDelaysOnAFastDisk() {
    waiting = 20;
    delay.synced(GroupDelay.SLOW_SYNC_NANOS - 1, 10);
    delay.await();

    assertThat(now).isZero();
  }

  @Test
  void neverDelaysAfterAPause() {
    delay.synced(SYNC_NANOS, 10);
    now = SYNC_NANOS;
    waiting = 1;
    delay.await();

    assertThat(now).isEqualTo(SYNC_NANOS);
  }

  @Test
  void seldomWaitsForClientsThatDoNotReturn() {
    waiting = 20;
    for (int i = 0; i < 2 * (GroupDelay.SKIPPED_GROUPS + 1); i++) {
      delay.synced(SYNC_NANOS, 10);
      delay.await();
    }

    assertThat(now).isEqualTo(2 * (SYNC_NANOS / 4));
  }

  private int waiting() {
    return waiting;
  }

  private long now() {
    return now;
  }

  private void pause(long nanos) {
    now += nanos;
    if (returning > 0) {
      returning--;
      waiting++;
    }
  }
}
