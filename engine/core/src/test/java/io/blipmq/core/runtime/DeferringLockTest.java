package io.blipmq.core.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeferringLockTest {
  private final DeferringLock lock = new DeferringLock(() -> {});
  private final List<String> done = Collections.synchronizedList(new ArrayList<>());

  @Test
  void anActionDeferredWhileTheLockIsFreeRunsAtOnceUnderTheLock() {
    lock.leave(() -> done.add("held " + lock.isHeld()));

    assertThat(done).containsExactly("held true");
    assertThat(lock.isHeld()).isFalse();
  }

  @Test
  void theHolderRunsAnotherThreadsActionAfterUnlockingWithoutBlockingThatThread() {
    Thread other =
        Thread.ofPlatform()
            .unstarted(() -> lock.leave(() -> done.add("by " + Thread.currentThread().getName())));

    lock.run(() -> {
      other.start();
      await().until(() -> !other.isAlive());
      assertThat(done).isEmpty();
    });

    assertThat(done).containsExactly("by " + Thread.currentThread().getName());
  }

  @Test
  void aDeferredCallThatThrowsDoesNotSkipTheOthers() {
    Runnable fails =
        () -> {
          throw new IllegalStateException("a listener has failed");
        };

    assertThatThrownBy(() ->
            lock.run(() -> {
              lock.later(fails);
              lock.later(() -> done.add("later"));
              lock.leave(fails);
              lock.leave(() -> done.add("left"));
            }))
        .hasMessage("a listener has failed");

    assertThat(done).containsExactly("later", "left");
    assertThat(lock.isHeld()).isFalse();
  }

  @Test
  void aDeferredActionNeverRunsInTheMiddleOfOtherWork() {
    lock.run(() -> {
      lock.run(() -> lock.leave(() -> done.add("left")));
      done.add("outer");
      lock.later(() -> done.add("later, held " + lock.isHeld()));
    });

    assertThat(done).containsExactly("outer", "later, held false", "left");
  }
}
