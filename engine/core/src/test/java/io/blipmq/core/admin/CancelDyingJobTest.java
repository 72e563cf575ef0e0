package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Cancellation;
import io.blipmq.api.JobStatus;
import io.blipmq.core.Engine;
import io.blipmq.core.JobsFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.JobControl;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.RecordedFuture;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A job that is canceled while its dead letter is on the way to the journal never runs again. */
final class CancelDyingJobTest extends JobsFixture {
  private final MemoryLog log = engine.log;

  private String id = "";

  private RecordedFuture rejectAndCancel() {
    publish(job("first").build());
    reject(take());
    id = publish(job("dying").build());
    Engine.Got got = take();
    log.automatic(false);
    worker.consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
    Subscription group = worker.consumer.subscription();
    Cursor cursor = group.cursors().iterator().next();
    assertThat(group.lock.call(new JobControl(cursor, got.offset())::cancel))
        .isEqualTo(Cancellation.ENDED);
    var answer = new RecordedFuture();
    group.afterRecorded(answer);
    return answer;
  }

  @Test
  void doesNotRunAfterACrashRightAfterTheAnswer() {
    RecordedFuture answer = rejectAndCancel();
    while (!answer.isDone()) {
      assertThat(log.answer()).isTrue();
    }

    Engine next = Engine.on(log.crash(0));
    Engine.Reader successor = next.reader("t", GROUP);
    assertThat(successor.texts()).isEmpty();
    next.advance(Duration.ofHours(1));
    assertThat(successor.texts()).isEmpty();
    assertThat(next.broker.lag("t", "g")).isZero();
  }

  @Test
  void isDeadOnceItsLetterIsStored() {
    var _ = rejectAndCancel();
    log.automatic(true);
    engine.settle();

    assertThat(status(id).state()).isEqualTo(JobStatus.State.DEAD);
  }

  @Test
  void doesNotRunAfterTheLetterIsRefused() {
    var _ = rejectAndCancel();
    log.failWith(new BlipException.StorageFull("no space"));
    while (log.answer()) {}
    log.failWith(null);
    log.automatic(true);

    engine.advance(Duration.ofHours(1));

    assertThat(worker.texts()).isEmpty();
    assertThat(engine.broker.lag("t", "g")).isZero();
  }
}
