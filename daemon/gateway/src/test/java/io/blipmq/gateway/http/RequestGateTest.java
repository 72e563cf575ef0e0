package io.blipmq.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.config.Limits;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The memory of input that waits behind a request. */
final class RequestGateTest {
  @Test
  void aWaitingBufferCountsWithItsWholeCapacity() {
    GatewayStats stats = new GatewayStats();
    var services =
        new GatewayServices(
            () -> {
              throw new AssertionError("the gate needs no broker");
            },
            Authenticator.OPEN,
            Limits.defaults(),
            stats,
            new BufferMemory(1 << 20, stats),
            new Connections(10, false, stats),
            "test",
            new AtomicBoolean());
    RequestGate gate = new RequestGate(services, new RequestDecoder());
    EmbeddedChannel channel = new EmbeddedChannel(gate);
    gate.want(false);

    for (int i = 0; i < 64 && channel.isOpen(); i++) {
      channel.writeInbound(Unpooled.buffer(64 << 10).writeByte('G'));
      channel.runPendingTasks();
    }

    assertThat(stats.evicted()).isOne();
    assertThat(channel.isOpen()).isFalse();
  }
}
