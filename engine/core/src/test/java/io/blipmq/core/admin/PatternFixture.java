package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.delivery.Disposition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A journaled broker for the tests of names inside a pattern topic. */
abstract class PatternFixture {
  static final String ALL = "ev/#";

  Engine engine = Engine.journaled();

  final void declare(String name) {
    admin().create(name, TopicOptions.defaults());
    engine.settle();
  }

  final Administration admin() {
    return engine.broker.admin();
  }

  final Administration tenant(String permitted) {
    return admin().as(new Tenant(permitted));
  }

  /** Runs an operation that waits for the log. */
  final <T> T stored(Function<Administration, T> operation) {
    Administration admin = admin().as(LocalCaller.BROKER);
    var result =
        CompletableFuture.supplyAsync(() -> operation.apply(admin), Thread::startVirtualThread);
    while (!result.isDone()) {
      engine.settle();
      LockSupport.parkNanos(100_000);
    }
    engine.settle();
    return result.join();
  }

  final Reader group(String pattern, String name) {
    return engine.reader(pattern, SubscribeOptions.group(name));
  }

  final String enqueue(String name, Message sent) {
    Message job = sent.toBuilder().createdMillis(engine.services().millis()).build();
    Confirmation at = engine.publish(name, job).confirmed();
    return JobId.of(job, at.partition(), at.offset()).text();
  }

  final void rejectAll(Reader reader) {
    for (Got got : reader.poll()) {
      var reject = new Disposition.Reject("error in " + got.topic());
      var _ = reader.consumer.settle(got.cursor(), got.offset(), got.offset(), reject);
    }
    engine.settle();
  }

  static List<String> finish(Reader reader) {
    List<Got> all = reader.poll();
    reader.ackAll(all);
    return all.stream().map(got -> got.topic() + "=" + got.text()).toList();
  }

  /** A login that may only read one pattern. */
  private record Tenant(String permitted) implements Caller {
    @Override
    public void checkSubscribe(String pattern) {
      if (!Patterns.covers(permitted, pattern)) {
        checkManage();
      }
    }

    @Override
    public void checkManage() {
      throw new BlipException.NotPermitted("this login only reads " + permitted);
    }

    @Override
    public void checkWatch() {
      checkManage();
    }

    @Override
    public void checkPublish(String topic) {
      checkManage();
    }

    @Override
    public boolean mayManage() {
      return false;
    }

    @Override
    public boolean mayWatch() {
      return false;
    }

    @Override
    public boolean mayRead(String topic) {
      return TopicName.matches(permitted, topic);
    }

    @Override
    public boolean seesPayloads() {
      return true;
    }

    @Override
    public void audit(AuditEvent event, @Nullable BlipException failure) {}
  }
}
