package io.blipmq.api.internal.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A real pool that gets no threads, so the test runs its tasks. */
final class ManualPool extends ThreadPoolExecutor {
  ManualPool(int capacity) {
    super(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(capacity), _ -> null);
  }

  void runNext() {
    getQueue().remove().run();
  }

  void runAll() {
    for (int count = 0; !getQueue().isEmpty(); count++) {
      assertThat(count).as("tasks in a row").isLessThan(1_000);
      runNext();
    }
  }
}
