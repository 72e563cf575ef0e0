package io.blipmq.core;

import static org.awaitility.Awaitility.await;

import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.subscription.Disposition;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A journaled engine with one worker, and the steps that tests of job statuses share. */
abstract class JobsFixture {
  static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  Engine engine = Engine.journaled();
  Engine.Reader worker = engine.reader("t", GROUP);

  Message.Builder job(String text) {
    return Message.builder(text).createdMillis(engine.broker.clock().millis());
  }

  String enqueue(Message.Builder job) {
    return publish(KeptResults.addressed("t", job.build()));
  }

  String publish(Message job) {
    Confirmation confirmed = engine.publish("t", job).confirmed();
    return JobId.of(job, confirmed.partition(), confirmed.offset()).text();
  }

  JobStatus status(String id) {
    return engine.broker.admin().jobStatus("t", id, "");
  }

  Stream<State> states(String... ids) {
    return Stream.of(ids).map(id -> status(id).state());
  }

  Stream<String> results(String... ids) {
    return Stream.of(ids).map(id -> status(id).result().map(Message::text).orElse("none"));
  }

  Got take() {
    return worker.poll(1).getFirst();
  }

  static String id(Got got) {
    return JobId.of(got.message(), got.partition(), got.offset()).text();
  }

  void finish(Got got) {
    String token = got.message().headers().get(Requester.CORRELATION_DATA).orElseThrow();
    engine.publish("results/t", job(got.text()).header(Requester.CORRELATION_DATA, token).build());
    worker.ack(got);
  }

  void reject(Got got) {
    worker.consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
    engine.settle();
  }

  /** Runs a call that waits for the log, while this thread answers for the log. */
  void run(Runnable call) {
    var done = CompletableFuture.runAsync(call);
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          engine.settle();
          return done.isDone();
        });
    done.join();
    engine.settle();
  }

  void purge() {
    run(() -> engine.broker.admin().purge("t", List.of()));
  }

  void seek(StartPosition to) {
    worker.consumer.seek(to);
    engine.settle();
  }
}
