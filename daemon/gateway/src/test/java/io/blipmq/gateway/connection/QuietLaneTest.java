package io.blipmq.gateway.connection;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How many quiet connections are served after a long turn. Each read takes 8 ms. */
final class QuietLaneTest extends FairIoFixture {
  private List<Channel> servedAfterALongTurn(Consumer<Channel> effect) throws IOException {
    List<Client> crowd = crowd();
    for (Channel channel : channels(crowd)) {
      channel
          .pipeline()
          .addFirst(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelReadComplete(ChannelHandlerContext ctx) {
                  ctx.fireChannelReadComplete();
                  effect.accept(channel);
                }
              });
    }
    clock.advance(LoopScheduler.NEW_NANOS, NANOSECONDS);
    send(crowd);
    assertThat(turn()).hasSize(1);
    clock.advanceMillis(80);
    return turn();
  }

  @ParameterizedTest
  @MethodSource("transports")
  void theyGetAsMuchTimeAsThatTurnTook(String transport) throws IOException {
    listen(transport);
    assertThat(servedAfterALongTurn(_ -> {})).hasSize(10);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void publishersGetOneSlice(String transport) throws IOException {
    listen(transport);
    assertThat(servedAfterALongTurn(channel -> ClientConnection.of(channel).publishes++))
        .hasSize(1);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void connectionsThatEndGetOneSliceBecauseOfTheirWills(String transport) throws IOException {
    listen(transport);
    assertThat(servedAfterALongTurn(channel -> channel.close().syncUninterruptibly())).hasSize(1);
  }
}
