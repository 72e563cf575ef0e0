package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

/** Reads from a socket that always has more. */
@SuppressWarnings("deprecation") // Netty deprecates Handle, but newHandle returns one
final class ReadBuffersTest {
  private static final int LARGE = 128 * 1024;

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final RecvByteBufAllocator.Handle reads =
      new ReadBuffers(channel, new BufferMemory(1 << 20, new GatewayStats())).newHandle();

  @Test
  void readsAreSmallWhileRequestsAreRefused() {
    assertThat(sizeWithARefusalEvery(17)).isEqualTo(2_048);
    assertThat(sizeWithARefusalEvery(100)).isBetween(6_400, 6_500);
    assertThat(sizeWithARefusalEvery(Integer.MAX_VALUE)).isEqualTo(LARGE);
  }

  @Test
  void occasionalRefusalsLeaveThemLarge() {
    assertThat(sizeWithARefusalEvery(4_000)).isEqualTo(LARGE);
  }

  private int sizeWithARefusalEvery(int requestBytes) {
    for (int read = 0; read < 10; read++) {
      int bytes = reads.guess();
      reads.attemptedBytesRead(bytes);
      reads.lastBytesRead(bytes);
      for (int i = 0; i < bytes / requestBytes; i++) {
        ClientConnection.of(channel).refused(Cause.QUEUE_FULL, "full");
      }
    }
    return reads.guess();
  }
}
