package io.blipmq.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.CancelSignal;
import io.blipmq.api.Cancellation;
import io.blipmq.api.Consumer;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Job;
import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.RetryLaterException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** The ids, statuses and results of jobs, for embedded and remote brokers. */
public abstract class StatusContract extends BrokerContract {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private static Message.Builder kept(String text) {
    return Message.builder(text).keepResult();
  }

  @Test
  void aJobWaitsRunsAndEndsWithItsResult() throws InterruptedException {
    Job job = blip.enqueue("t", kept("2+2").build());
    assertThat(job.status().state()).isEqualTo(State.WAITING);
    assertThatThrownBy(() -> job.await(Duration.ZERO)).isInstanceOf(BlipException.TimedOut.class);
    try (Consumer worker = blip.subscribe("t", GROUP)) {
      Delivery taken = next(worker);
      assertThat(taken.jobId()).isEqualTo(job.id());
      assertThat(job.status().state()).isEqualTo(State.RUNNING);
      blip.reply(taken, Message.of("4")).join();
      worker.ack(taken);
      Message result = blip.job("t", job.id()).await(LONG).result().orElseThrow();
      assertThat(result.text()).isEqualTo("4");
      assertThat(result.ttlMillis()).isEqualTo(Duration.ofDays(1).toMillis());
    }
  }

  @Test
  void aDelayedJobAndItsDuplicateKeepTheirIdsWhenDue() throws InterruptedException {
    Message.Builder later = Message.builder("a").dedupId("once").delay(Duration.ofHours(1));
    Job job = blip.enqueue("t", later.build());
    Job repeated = blip.enqueue("t", later.build());
    assertThat(job.status().state()).isEqualTo(State.SCHEDULED);
    assertThat(repeated.status().due()).isPresent().isEqualTo(job.status().due());
    try (Consumer worker = blip.subscribe("t", GROUP)) {
      blip.admin().deliverDelayed(blip.admin().delayed(DelayedQuery.all()).getFirst().id());
      Delivery taken = next(worker);
      assertThat(taken.jobId()).isEqualTo(job.id());
      assertThat(repeated.status().state()).isEqualTo(State.RUNNING);
      worker.ack(taken);
      assertThat(job.await(LONG).state()).isEqualTo(State.DONE);
    }
  }

  @Test
  void aDeadJobHasItsErrorUntilItIsResentAndDone() throws InterruptedException {
    Job job = blip.enqueue("t", Message.of("a"));
    try (Consumer worker = blip.subscribe("t", GROUP)) {
      worker.reject(next(worker), "no such customer");
      JobStatus dead = job.await(LONG);
      assertThat(dead).hasToString("dead: no such customer");
      assertThat(dead.attempts()).isOne();
      blip.topics().resendDeadLetters("t", "g");
      Delivery again = next(worker);
      assertThat(job.status().state()).isEqualTo(State.RUNNING);
      worker.ack(again);
      assertThat(job.await(LONG).state()).isEqualTo(State.DONE);
    }
  }

  @Test
  void aRetryingJobHasItsLastError() throws InterruptedException {
    Job job = blip.enqueue("t", Message.of("a"));
    try (Consumer worker = blip.subscribe("t", GROUP.withRetryBackoff(Duration.ofHours(1)))) {
      Delivery taken = next(worker);
      assertThat(job.status().lastError()).isEmpty();
      worker.nack(taken, "the password has expired");
      JobStatus status = job.status();
      assertThat(status.state()).isEqualTo(State.RETRYING);
      assertThat(status.lastError()).contains("the password has expired");
      assertThat(status.lastFailed()).isPresent();
    }
  }

  @Test
  void theSlowestGroupCountsUnlessOneIsNamed() throws InterruptedException {
    Job job = blip.enqueue("t", Message.of("a"));
    blip.subscribe("t", SubscribeOptions.group("slow")).close();
    try (Consumer worker = blip.subscribe("t", GROUP)) {
      worker.ack(next(worker));
    }
    assertThat(blip.admin().jobStatus("t", "0:0", "g").state()).isEqualTo(State.DONE);
    assertThat(job.status().state()).isEqualTo(State.WAITING);
  }

  @Test
  void anIdNeverNamesAnotherMessage() throws InterruptedException {
    Job old = blip.enqueue("t", Message.builder("a").createdMillis(1_000).build());
    blip.topics().delete("t");
    assertThat(old.status().state()).isEqualTo(State.UNKNOWN);
    blip.enqueue("t", Message.of("b"));
    assertThat(old.status().state()).isEqualTo(State.UNKNOWN);
    assertThat(blip.job("t", "7:0").status().state()).isEqualTo(State.UNKNOWN);
    assertThatThrownBy(() -> blip.job("t", "d-1")).hasMessageContaining("is not a message id");
  }

  @Test
  void aCanceledJobNeverRunsAndARunningOneKeepsItsKey() throws InterruptedException {
    Job running = blip.enqueue("t", Message.builder("a").key("k").build());
    Job waiting = blip.enqueue("t", Message.builder("b").key("k").build());
    Job last = blip.enqueue("t", Message.builder("c").key("k").build());
    try (Consumer worker = blip.subscribe("t", GROUP.forJobs().withPrefetch(1))) {
      Delivery taken = next(worker);
      assertThat(waiting.cancel()).isEqualTo(Cancellation.NOT_STARTED);
      assertThat(waiting.cancel()).isEqualTo(Cancellation.ENDED);
      assertThat(running.cancel()).isEqualTo(Cancellation.RUNNING);
      assertThat(running.status()).hasToString("running: it was canceled");
      assertThat(last.status().state()).isEqualTo(State.WAITING);
      worker.nack(taken);
      assertThat(next(worker).text()).isEqualTo("c");
      assertThat(running.status()).hasToString("dropped: it was canceled");
      assertThat(waiting.status().isCanceled()).isTrue();
    }
  }

  @Test
  void aDelayedJobCanBeCanceledOrStarted() throws InterruptedException {
    Job canceled = blip.enqueue("t", Message.builder("a").delay(Duration.ofHours(1)).build());
    Job started = blip.enqueue("t", Message.builder("b").delay(Duration.ofHours(1)).build());
    try (Consumer worker = blip.subscribe("t", GROUP)) {
      assertThat(canceled.cancel()).isEqualTo(Cancellation.NOT_STARTED);
      assertThat(canceled.retryNow()).isFalse();
      assertThat(canceled.status()).hasToString("dropped: it was canceled");
      assertThat(started.retryNow()).isTrue();
      assertThat(next(worker).text()).isEqualTo("b");
    }
  }

  @Test
  void retryLaterUsesUpNoAttempt() throws InterruptedException {
    Job job = blip.enqueue("t", Message.of("a"));
    try (Consumer worker = blip.subscribe("t", GROUP.withMaxRetries(0))) {
      worker.retryLater(next(worker), Duration.ofHours(1)).join();
      assertThat(job.status().due()).isPresent();
      assertThat(job.retryNow()).isTrue();
      Listening listening =
          worker.listen(
              Thread::startVirtualThread,
              taken -> {
                if (taken.attempt() < 4) {
                  throw new RetryLaterException(Duration.ZERO);
                }
              });
      assertThat(job.await(LONG).state()).isEqualTo(State.DONE);
      listening.close();
    }
  }

  @Test
  void aBusyListenerLeavesTheFreeSlotToOthers() throws InterruptedException {
    var started = new CompletableFuture<Void>();
    var finish = new CompletableFuture<Void>();
    try (Consumer busy = blip.subscribe("t", GROUP.withPrefetch(10))) {
      Listening listening =
          busy.listen(
              Thread::startVirtualThread,
              taken -> {
                started.complete(null);
                finish.join();
              });
      blip.topics().alterGroup("t", "g", GroupSettings.unchanged().withMaxRunning(2));
      blip.enqueue("t", Message.of("a"));
      started.join();
      blip.enqueue("t", Message.of("b"));
      Job third = blip.enqueue("t", Message.of("c"));
      try (Consumer other = blip.subscribe("t", GROUP)) {
        Delivery second = next(other);
        assertThat(second.text()).isEqualTo("b");
        assertThat(other.tryReceive()).isEmpty();
        assertThat(third.status().state()).isEqualTo(State.WAITING);
        assertThat(blip.admin().explain("t", "g").findings().getFirst().code())
            .isEqualTo("group-running-limit");
        other.ack(second);
        assertThat(next(other).text()).isEqualTo("c");
      } finally {
        finish.complete(null);
        listening.close();
      }
    }
  }

  @Test
  void equalDelayedJobsOfOneMillisecondHaveTheirOwnIds() throws InterruptedException {
    Message reminder = Message.builder("a").delay(Duration.ofHours(1)).build();
    Job canceled = blip.enqueue("t", reminder);
    Job kept = blip.enqueue("t", reminder);
    assertThat(canceled.cancel()).isEqualTo(Cancellation.NOT_STARTED);
    assertThat(canceled.status().state()).isEqualTo(State.DROPPED);
    assertThat(kept.status().state()).isEqualTo(State.SCHEDULED);
  }

  @Test
  void aRunningHandlerIsToldOfItsCancellation() throws InterruptedException {
    Job job = blip.enqueue("t", Message.of("a"));
    blip.enqueue("t", Message.of("b"));
    try (Consumer worker = blip.subscribe("t", GROUP.withPrefetch(2))) {
      Delivery taken = next(worker);
      CancelSignal signal = worker.cancelSignal(taken);
      CancelSignal other = worker.cancelSignal(next(worker));
      // The signals of settled deliveries are swept, and must not take the running job's along.
      for (int offset = 2; offset < 100; offset++) {
        var ignored = worker.cancelSignal(new Delivery("t", 0, offset, 1, taken.message()));
      }
      assertThat(signal.isCanceled()).isFalse();

      assertThat(job.cancel()).isEqualTo(Cancellation.RUNNING);
      assertThat(signal.whenCanceled()).succeedsWithin(LONG);
      assertThat(worker.cancelSignal(taken).isCanceled()).isTrue();
      assertThat(other.isCanceled()).isFalse();

      worker.ack(taken);
      assertThat(job.await(LONG).isCanceled()).isTrue();
      worker.seek(new StartPosition.Earliest()).join();
      Delivery replayed = next(worker);
      assertThat(replayed.text()).isEqualTo("a");
      assertThat(worker.cancelSignal(replayed).isCanceled()).isFalse();
    }
  }

  @Test
  void aListenerDoesNotStartAJobThatWasCanceledWhileItHeldIt() throws InterruptedException {
    Job canceled = blip.enqueue("t", Message.of("a"));
    Job kept = blip.enqueue("t", Message.of("b"));
    var tasks = new LinkedBlockingQueue<Runnable>();
    var handled = new LinkedBlockingQueue<String>();
    try (Consumer worker = blip.subscribe("t", GROUP)) {
      Listening listening = worker.listen(tasks::add, taken -> handled.add(taken.text()));
      Runnable first = tasks.take();
      assertThat(canceled.cancel()).isEqualTo(Cancellation.RUNNING);
      worker.cancelSignal(new Delivery("t", 0, 0, 1, Message.of("a"))).whenCanceled().join();
      first.run();
      tasks.take().run();
      assertThat(handled).containsExactly("b");
      assertThat(canceled.await(LONG).isCanceled()).isTrue();
      assertThat(kept.await(LONG).state()).isEqualTo(State.DONE);
      listening.close();
    }
  }
}
