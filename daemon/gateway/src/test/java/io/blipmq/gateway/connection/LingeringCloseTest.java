package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LingeringCloseTest {
  @Test
  void aPeerThatIsStillSendingHasASecondToReadWhatWasWrittenLast() {
    ChannelInboundHandlerAdapter protocol = new ChannelInboundHandlerAdapter();
    EmbeddedChannel channel = new EmbeddedChannel(protocol);
    channel.freezeTime();
    channel.writeOutbound(Unpooled.copyInt(1));
    LingeringClose.begin(channel.pipeline().context(protocol));
    ByteBuf late = Unpooled.copyInt(2);
    assertThat(channel.writeInbound(late)).isFalse();
    assertThat(late.refCnt()).isZero();
    channel.advanceTimeBy(999, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isTrue();
    channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isFalse();
    channel.<ByteBuf>readOutbound().release();
  }
}
