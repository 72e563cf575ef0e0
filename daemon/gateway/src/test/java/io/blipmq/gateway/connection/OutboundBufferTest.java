package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

final class OutboundBufferTest {
  @Test
  void aWriteAfterTheConnectionHasClosedLeaksNoMemory() {
    EmbeddedChannel channel = new EmbeddedChannel();
    GatewayStats stats = new GatewayStats();
    OutboundBuffer outbound = new OutboundBuffer(channel, stats, new BufferMemory(1 << 20, stats));
    ByteBuf before = outbound.buffer().writeByte(1);
    assertThat(before.isDirect()).isTrue();
    outbound.discard();
    assertThat(before.refCnt()).isZero();
    ByteBuf late = outbound.buffer().writeByte(2);
    assertThat(late.isDirect()).isFalse();
    assertThat(late.hasArray()).isTrue();
  }
}
