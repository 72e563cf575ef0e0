package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class GatewayChecksTest {
  private final GatewayStats stats = new GatewayStats();

  private static List<Finding> findings(Check check) {
    List<Finding> found = new ArrayList<>();
    check.run(found::add);
    return found;
  }

  @Test
  void reportsOnlyTheClientThatReadsNothing() {
    BufferMemory memory = new BufferMemory(1 << 20, stats);
    Check check = new ConnectionCheck(memory, Duration.ZERO);
    EmbeddedChannel reads = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    EmbeddedChannel stands = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    for (EmbeddedChannel channel : List.of(reads, stands)) {
      // What is not flushed waits, as if the peer's socket were full.
      var _ = channel.write(Unpooled.wrappedBuffer(new byte[100_000]));
      memory.written(channel).changed();
    }
    var _ = reads.flushOutbound();
    assertThat(findings(check)).hasSize(1);
    assertThat(findings(check).getFirst().code()).isEqualTo("connections-not-reading");
    assertThat(findings(new ConnectionCheck(memory, Duration.ofHours(1)))).isEmpty();
    var _ = stands.flushOutbound();
    assertThat(findings(check)).isEmpty();
    reads.releaseOutbound();
    stands.releaseOutbound();
  }

  @Test
  void aWrongKeyNowAndThenIsNoFinding() {
    Check check = new LoginCheck(stats);
    for (int i = 0; i < 4; i++) {
      stats.countAuthenticationFailure();
    }
    assertThat(findings(check)).isEmpty();
    stats.countAuthenticationFailure();
    assertThat(findings(check).getFirst().code()).isEqualTo("wrong-api-keys");
  }

  @Test
  void aCountForgetsWhatIsTenMinutesOld() {
    AtomicLong nanos = new AtomicLong(Long.MAX_VALUE);
    RecentCount count = new RecentCount(nanos::get);
    for (int minute = 0; minute < 25; minute++) {
      count.add();
      assertThat(count.sum()).isEqualTo(Math.min(10, minute + 1));
      nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
    }
    nanos.addAndGet(TimeUnit.MINUTES.toNanos(8));
    assertThat(count.sum()).isEqualTo(1);
    nanos.addAndGet(TimeUnit.HOURS.toNanos(1));
    assertThat(count.sum()).isZero();
  }
}
