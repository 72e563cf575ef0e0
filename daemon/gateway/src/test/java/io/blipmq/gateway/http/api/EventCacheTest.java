package io.blipmq.gateway.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.http.api.MessageJson.Place;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class EventCacheTest {
  private static final int CAPACITY = 4_096;
  private static final long LIMIT = 64 * CAPACITY;

  private final BufferMemory memory = new BufferMemory(LIMIT, new GatewayStats());
  private final EventCache cache = new EventCache();
  private final Message message = Message.builder("secret").createdMillis(1_000).build();

  @BeforeEach
  void join() {
    cache.join(memory);
  }

  private static Place at(long offset) {
    return new Place("t", 0, offset, 1, QoS.AT_MOST_ONCE);
  }

  @Test
  void aMessageIsEncodedOnce() {
    byte[] event = cache.event(at(7), message, true);

    assertThat(new String(event, UTF_8))
        .isEqualTo(
            """
            data: {"topic":"t","partition":0,"offset":7,"attempt":1,"qos":0,\
            "created":"1970-01-01T00:00:01Z","encoding":"utf-8","payload":"secret"}

            """);
    assertThat(cache.event(at(7), message, true)).isSameAs(event);
  }

  /** There are more variants than slots, so some of each kind meet in one. */
  @Test
  void aStreamGetsOnlyWhatItWouldHaveEncoded() {
    for (int i = 0; i < 200; i++) {
      Place place = new Place("t" + i, 0, 0, 1, QoS.AT_MOST_ONCE);
      expectOwnEvent(place, place, Message.of("of a topic that was created again"), true);
      expectOwnEvent(place, place, message, false);
      expectOwnEvent(place, new Place("u", 0, 0, 1, QoS.AT_MOST_ONCE), message, true);
      expectOwnEvent(place, new Place("t" + i, i, 0, 1, QoS.AT_MOST_ONCE), message, true);
      expectOwnEvent(place, new Place("t" + i, 0, i, 1, QoS.AT_MOST_ONCE), message, true);
      expectOwnEvent(place, new Place("t" + i, 0, 0, 2, QoS.AT_MOST_ONCE), message, true);
      expectOwnEvent(place, new Place("t" + i, 0, 0, 1, QoS.AT_LEAST_ONCE), message, true);
    }
  }

  private void expectOwnEvent(Place cached, Place place, Message other, boolean payloads) {
    cache.event(cached, message, true);
    String event = new String(cache.event(place, other, payloads), UTF_8);
    assertThat(event).isEqualTo(new String(EventBuffer.encode(place, other, payloads), UTF_8));
    assertThat(event.contains("secret")).isEqualTo(payloads && other.equals(message));
  }

  @Test
  void streamsShareAnIdOnlyIfTheirBookmarksAreEqual() {
    Bookmark.Mark mark = Bookmark.Mark.through(7);
    byte[] line = cache.id(new Bookmark(1, mark, mark, null, false));
    assertThat(cache.id(new Bookmark(1, mark, mark, null, false))).isSameAs(line);

    for (Bookmark other :
        List.of(
            new Bookmark(1, mark, mark, null, true),
            new Bookmark(1, mark, Bookmark.Mark.through(8), null, false),
            new Bookmark(2, mark, mark, null, false))) {
      assertThat(new String(cache.id(other), UTF_8)).isEqualTo("id: " + other.text() + "\n");
    }
  }

  @Test
  void itHoldsNoMoreThanItsCapacity() {
    Message large = Message.of("x".repeat(CAPACITY / 8));
    Set<byte[]> events = Collections.newSetFromMap(new IdentityHashMap<>());
    for (int offset = 0; offset < 12; offset++) {
      events.add(cache.event(at(offset), large, true));
    }
    int keptBytes = 0;
    for (int offset = 11; offset >= 0; offset--) {
      byte[] event = cache.event(at(offset), large, true);
      keptBytes += events.contains(event) ? event.length : 0;
    }
    assertThat(keptBytes).isBetween(1, CAPACITY);
  }

  @Test
  void aLargeMessageDoesNotPushOthersOut() {
    byte[] event = cache.event(at(0), message, true);
    cache.event(at(1), Message.of("x".repeat(CAPACITY)), true);
    assertThat(cache.event(at(0), message, true)).isSameAs(event);
  }

  @Test
  void itIsCountedOnceAndFreedWithTheLastStream() {
    byte[] event = cache.event(at(0), message, true);
    cache.join(memory);
    assertThat(isTolerated(2 * LIMIT - CAPACITY)).isTrue();
    cache.leave(memory);
    assertThat(isTolerated(2 * LIMIT - CAPACITY + 1)).isFalse();
    assertThat(cache.event(at(0), message, true)).isSameAs(event);

    cache.leave(memory);
    assertThat(isTolerated(2 * LIMIT)).isTrue();
    assertThat(cache.event(at(0), message, true)).isNotSameAs(event).isEqualTo(event);
  }

  /** A connection is closed at once if it takes the total above twice the limit. */
  private boolean isTolerated(long bytes) {
    EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    memory.received(channel, () -> bytes).changed();
    channel.runPendingTasks();
    boolean open = channel.isOpen();
    channel.finishAndReleaseAll();
    return open;
  }
}
