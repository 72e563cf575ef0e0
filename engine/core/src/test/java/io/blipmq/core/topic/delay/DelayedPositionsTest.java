package io.blipmq.core.topic.delay;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Delayed messages stay in the log, and memory and checkpoints hold only their positions. */
class DelayedPositionsTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");
  private static final Duration HOUR = Duration.ofHours(1);

  private Engine engine = Engine.journaled();

  private MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  private List<String> publish(int count, int bytes) {
    List<String> texts = IntStream.range(0, count).mapToObj(i -> i + "x".repeat(bytes)).toList();
    texts.forEach(
        text -> engine.publish("t", Message.builder(text).delay(HOUR).build()).confirmed());
    return texts;
  }

  private void tick() {
    for (int i = 0; i < 10; i++) {
      engine.advance(Duration.ofMillis(300));
    }
  }

  private void checkpoint() {
    log().checkpointDue(true);
    tick();
    log().checkpointDue(false);
    tick();
  }

  private List<String> drain() {
    Engine.Reader reader = engine.reader("t", GROUP);
    engine.advance(HOUR);
    tick();
    List<String> texts = new ArrayList<>();
    for (var got = reader.poll(); !got.isEmpty(); got = reader.poll()) {
      got.forEach(one -> texts.add(one.text()));
      reader.ackAll(got);
    }
    return texts;
  }

  private void restartWith(UnaryOperator<LogRecord.Delay> change) {
    engine =
        Engine.on(
            new MemoryLog(
                log().records().stream()
                    .map(record ->
                        record instanceof LogRecord.Delay delay ? change.apply(delay) : record)
                    .toList()));
  }

  @Test
  void payloadsAreWrittenOnceAndReadInBatches() {
    List<String> texts = publish(500, 5_000);
    assertThat(engine.broker.budget().usedBytes()).isLessThan(500 * 140);
    checkpoint();
    assertThat(log().records()).filteredOn(LogRecord.Delay.class::isInstance).hasSize(500);
    assertThat(log().records()).hasAtLeastOneElementOfType(LogRecord.DelayedPositions.class);
    engine = Engine.on(log().crashAfterCheckpoint());
    assertThat(engine.topics().delayed().needs(1, 7, 7)).isTrue();
    assertThat(drain()).isEqualTo(texts);
    assertThat(log().reads()).isLessThan(20);
    assertThat(engine.topics().delayed().needs(1, 1, 500)).isFalse();
  }

  @Test
  void messagesOfAnEarlierReleaseMoveOutOfMemory() {
    List<String> texts = publish(100, 10_000);
    restartWith(delay -> delay.at(0));
    assertThat(engine.broker.budget().usedBytes()).isGreaterThan(1_000_000);
    tick();
    assertThat(engine.broker.budget().usedBytes()).isLessThan(20_000);
    checkpoint();
    assertThat(log().records()).filteredOn(LogRecord.Delay.class::isInstance).hasSize(200);
    engine = Engine.on(log().crashAfterCheckpoint());
    assertThat(drain()).isEqualTo(texts);
  }

  @Test
  void messagesWithOneDueTimeKeepTheirOrderWhileTheClocksDrift() {
    Random random = new Random(1);
    Instant start = Instant.ofEpochMilli(engine.broker.clock().millis());
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      int minutes = random.nextInt(1, 10);
      texts.add(minutes + " " + i);
      engine.time.jumpWall(Duration.ofMillis(random.nextInt(-3, 4)));
      engine.publish(
          "t",
          Message.builder(texts.getLast()).deliverAt(start.plusSeconds(60L * minutes)).build());
    }
    texts.sort(Comparator.comparingInt(text -> text.charAt(0)));
    assertThat(drain()).isEqualTo(texts);
  }

  @Test
  void aFailedReadIsRepeated() {
    List<String> texts = publish(3, 1);
    log().failReadsWith(new BlipException.StorageFailed("unreadable"));
    engine.advance(HOUR);
    tick();
    assertThat(engine.broker.topic("t").delayed()).isEqualTo(3);
    log().failReadsWith(null);
    assertThat(drain()).isEqualTo(texts);
  }

  @Test
  @Tag("expects:messages_lost")
  void aDamagedMessageDoesNotHoldBackTheOthers() {
    publish(3, 1);
    checkpoint();
    engine =
        Engine.on(
            new MemoryLog(
                log().records().stream()
                    .filter(record ->
                        !(record instanceof LogRecord.Delay delay && delay.delayed() == 2))
                    .toList()));
    assertThat(drain()).containsExactly("0x", "2x");
    assertThat(engine.restart().broker.topic("t").delayed()).isZero();
  }
}
