package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobQuery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.admin.Administration;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A log that cannot be read never looks like a log that lacks the message. */
final class UnreadableLogTest extends BacklogFixture {
  private final BlipException badSector = new BlipException.StorageFailed("a bad sector");

  private void restart() {
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
    engine = Engine.on(engine.config, log().crashAfterCheckpoint(), engine.time);
  }

  @Test
  void explainingAMessageFails() {
    publish("t", 0, 10);
    restart();
    Administration admin = engine.broker.admin();
    log().failReadsWith(badSector);
    assertThatThrownBy(() -> admin.explainMessage("t", 0, 3))
        .isInstanceOf(BlipException.StorageFailed.class)
        .hasMessageContaining("a bad sector");

    log().failReadsWith(null);
    assertThat(admin.explainMessage("t", 0, 3).toString()).contains("t has no subscribers");
  }

  @Test
  void aJobDoesNotLoseItsLastError() {
    Engine.Reader worker = engine.reader("t", GROUP);
    publish("t", 0, 1);
    worker.nack(worker.poll().getFirst(), 3_000);
    engine.settle();
    Administration admin = engine.broker.admin();
    String id = admin.jobs("t", "g", JobQuery.all()).jobs().getFirst().id();
    log().failReadsWith(badSector);
    assertThatThrownBy(() -> admin.jobStatus("t", id, "g"))
        .isInstanceOf(BlipException.StorageFailed.class);
    assertThatThrownBy(() -> admin.jobs("t", "g", JobQuery.all()))
        .isInstanceOf(BlipException.StorageFailed.class);

    log().failReadsWith(null);
    assertThat(admin.jobStatus("t", id, "g").lastError()).isPresent();
  }

  @Test
  @Tag("expects:journal_listener_failed")
  @Tag("expects:backlog_unreadable")
  void aSharedReadThatThrowsIsRepeated() {
    SubscribeOptions other = SubscribeOptions.group("other").withPrefetch(50);
    engine.reader("t", GROUP).close();
    engine.reader("t", other).close();
    publish("t", 0, 10);
    restart();
    log()
        .readOn(read -> {
          throw new IllegalStateException("no reading thread");
        });
    Engine.Reader first = engine.reader("t", GROUP);
    assertThat(first.poll()).isEmpty();

    log().readOn(Runnable::run);
    Engine.Reader second = engine.reader("t", other);
    engine.advance(Duration.ofSeconds(1));
    same(drain(second), range(0, 10));
    same(drain(first), range(0, 10));
  }
}
