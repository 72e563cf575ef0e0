package io.blipmq.core;

import static org.awaitility.Awaitility.await;

import io.blipmq.api.Confirmation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.delivery.Disposition;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A journaled engine with one worker, and the steps that tests of job statuses share. */
public abstract class JobsFixture {
  protected static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  protected Engine engine = Engine.journaled();
  protected Engine.Reader worker = engine.reader("t", GROUP);

  protected Message.Builder job(String text) {
    return Message.builder(text).createdMillis(engine.broker.clock().millis());
  }

  protected String enqueue(Message.Builder job) {
    return publish(KeptResults.addressed("t", job.build()));
  }

  protected String publish(Message job) {
    Confirmation confirmed = engine.publish("t", job).confirmed();
    return JobId.of(job, confirmed.partition(), confirmed.offset()).text();
  }

  protected JobStatus status(String id) {
    return engine.broker.admin().jobStatus("t", id, "");
  }

  protected Stream<State> states(String... ids) {
    return Stream.of(ids).map(id -> status(id).state());
  }

  protected Stream<String> results(String... ids) {
    return Stream.of(ids).map(id -> status(id).result().map(Message::text).orElse("none"));
  }

  protected Got take() {
    return worker.poll(1).getFirst();
  }

  protected static String id(Got got) {
    return JobId.of(got.message(), got.partition(), got.offset()).text();
  }

  protected void finish(Got got) {
    String token = got.message().headers().get(Requester.CORRELATION_DATA).orElseThrow();
    engine.publish("results/t", job(got.text()).header(Requester.CORRELATION_DATA, token).build());
    worker.ack(got);
  }

  protected void reject(Got got) {
    worker.consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
    engine.settle();
  }

  /** Runs a call that waits for the log, while this thread answers for the log. */
  protected void run(Runnable call) {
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

  protected void useFilter(String text) {
    run(() ->
        engine.broker.admin().alterGroup("t", "g", GroupSettings.unchanged().withFilter(text)));
  }

  protected void purge() {
    run(() -> engine.broker.admin().purge("t", List.of()));
  }

  protected void seek(StartPosition to) {
    worker.consumer.seek(to);
    engine.settle();
  }
}
