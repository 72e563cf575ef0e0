package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the unacknowledged messages of a session may leave memory. */
final class OfflineSessionTest extends MemoryFixture {
  private static final long ENTRY_BYTES = 1_112;

  private final Reader session = engine.setReader("session", "t", "other");

  private static long evict(Reader reader, boolean mayLose) {
    return new OfflineSession(reader.consumer.subscription()).evict(mayLose);
  }

  @Test
  void onlyTheUnacknowledgedMessagesReturn() {
    publish("t", 4, 1_000, QOS1);
    List<Got> got = session.poll();
    session.ackAll(List.of(got.get(1), got.get(3)));
    assertThat(evict(session, true)).as("while connected").isZero();
    session.close();

    assertThat(evict(session, false)).isEqualTo(2 * ENTRY_BYTES);
    assertThat(evict(session, false)).isZero();
    assertThat(partition("t").eviction().readRanges(9)).containsExactly(0L, 4L);
    assertThat(offsets(engine.setReader("session"))).containsExactly(0L, 2L);
  }

  @ParameterizedTest
  @CsvSource({
    "t,     AT_MOST_ONCE,  false, 0",
    "t,     AT_MOST_ONCE,  true,  1",
    "t,     AT_LEAST_ONCE, false, 1",
    "other, AT_MOST_ONCE,  false, 1"
  })
  void messagesStayIfUnreadOnesBehindThemCouldBeLost(
      String topic, QoS unread, boolean mayLose, int evicted) {
    publish("t", 1, 1_000, QOS1);
    publish("other", 1, 1_000, QOS0);
    session.poll();
    publish(topic, 1, 1_000, unread);
    session.close();
    assertThat(evict(session, mayLose)).isEqualTo(evicted * ENTRY_BYTES);
  }

  @Test
  void aQos0MessageThatHasBeenReadHoldsNothingBack() {
    publish("t", 1, 1_000, QOS1);
    publish("t", 1, 1_000, QOS0);
    session.poll();
    session.close();
    assertThat(evict(session, false)).isEqualTo(ENTRY_BYTES);
    assertThat(offsets(engine.setReader("session"))).containsExactly(0L);
  }

  @Test
  void oneMessageWithATtlKeepsThoseOfAllTopicsInMemory() {
    publish("t", 1, 1_000, QOS1);
    engine.publish("other", message(1_000, QOS1).toBuilder().ttlMillis(60_000).build());
    assertThat(session.poll()).hasSize(2);
    session.close();
    assertThat(evict(session, true)).isZero();
  }

  @Test
  void aGroupKeepsItsMessages() {
    Reader worker = engine.reader("t", SubscribeOptions.group("g"));
    publish("t", 1, 1_000, QOS1);
    worker.poll();
    worker.close();
    assertThat(evict(worker, true)).isZero();
  }
}
