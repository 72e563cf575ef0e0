package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BufferMemoryTest {
  private static final long LIMIT = 10_000;

  private final GatewayStats stats = new GatewayStats();
  private final BufferMemory memory = new BufferMemory(LIMIT, stats);

  /** A connection that holds as much as the test says. */
  private final class Peer {
    final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    private long bytes;
    private final BufferMemory.Buffer buffer = memory.received(channel, () -> bytes);

    Peer holds(long now) {
      bytes = now;
      buffer.changed();
      return this;
    }

    boolean isOpen() {
      channel.runPendingTasks();
      return channel.isOpen();
    }
  }

  @Test
  void aBufferThatAdvancesAtTheSameSizeIsNotStalled() {
    Peer active = new Peer().holds(7_000);
    Peer stalled = new Peer().holds(7_000);
    active.buffer.advanced();
    new Peer().holds(7_000);
    assertThat(active.isOpen()).isTrue();
    assertThat(stalled.isOpen()).isFalse();
  }

  @Test
  void closesTheLongestStalledConnectionFirst() {
    Peer first = new Peer().holds(7_000);
    Peer second = new Peer().holds(7_000);
    Peer third = new Peer().holds(7_000);
    assertThat(first.isOpen()).isFalse();
    assertThat(second.isOpen()).isTrue();
    assertThat(third.isOpen()).isTrue();
    assertThat(stats.evicted()).isEqualTo(1);
  }

  @Test
  void readersThatStallDoNotEvictAnOlderPublisher() {
    Peer publisher = new Peer().holds(3_000);
    List<EmbeddedChannel> readers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      EmbeddedChannel reader = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
      readers.add(reader);
      BufferMemory.Buffer unsent = memory.written(reader);
      var _ = reader.pipeline().write(Unpooled.wrappedBuffer(new byte[7_000]));
      unsent.count(unsent.now(), true);
    }
    readers.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(publisher.isOpen()).isTrue();
    assertThat(readers).extracting(EmbeddedChannel::isOpen).containsExactly(false, true, true);
  }

  @Test
  void keepsAConnectionThatMakesProgress() {
    Peer first = new Peer().holds(7_000);
    Peer second = new Peer().holds(7_000);
    first.holds(0).holds(7_000);
    Peer third = new Peer().holds(7_000);
    assertThat(first.isOpen()).isTrue();
    assertThat(second.isOpen()).isFalse();
    assertThat(third.isOpen()).isTrue();
  }

  @Test
  void releasesTheMemoryOfAClosedConnection() {
    for (int i = 0; i < 100; i++) {
      Peer peer = new Peer().holds(LIMIT);
      var _ = peer.channel.close();
      peer.holds(LIMIT);
    }
    assertThat(memory.isShort()).isFalse();
    assertThat(stats.evicted()).isZero();
  }

  @Test
  void ignoresSmallBuffers() {
    for (int i = 0; i < 100; i++) {
      assertThat(new Peer().holds(1_000).isOpen()).isTrue();
    }
    assertThat(memory.isShort()).isFalse();
  }

  @Test
  void aWriteClosesStalledReadersWithoutWaitingForTheirTasks() {
    List<EmbeddedChannel> readers = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      // What is never flushed waits, as if the peer's socket were full.
      EmbeddedChannel reader =
          new EmbeddedChannel(new ChannelInboundHandlerAdapter()) {
            @Override
            protected void doWrite(ChannelOutboundBuffer in) {}
          };
      readers.add(reader);
      var _ = reader.write(Unpooled.wrappedBuffer(new byte[7_000]));
      memory.written(reader).changed();
    }
    assertThat(readers.stream().filter(EmbeddedChannel::isOpen)).hasSize(2);
  }
}
