package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.core.port.EventLoopThread;
import io.blipmq.core.port.LogRecord;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The event loop stores a pop before it sends another reply, so a crash repeats only the last. */
final class RedisPopSettlementIT {
  /** A log without a thread: it stores a settlement only if the event loop lets it. */
  private static final class LoopLog extends ScriptedLog {
    final AtomicLong floor = new AtomicLong();

    @Override
    public void append(LogRecord record, Durability atLeast, AppendListener listener) {
      Runnable write = () -> super.append(record, atLeast, listener);
      if (!(record instanceof LogRecord.Settle settle) || settle.floor() == 0) {
        write.run();
      } else if (Thread.currentThread() instanceof EventLoopThread loop) {
        loop.beforeSending(() -> {
          floor.set(settle.floor());
          write.run();
        });
      }
    }
  }

  @Test
  void aPopIsStoredBeforeTheNextReply() {
    var log = new LoopLog();
    try (RunningGateway gateway = RunningGateway.withLog(log);
        RedisPeer redis = new RedisPeer(gateway.port())) {
      redis.is("LPUSH q 1 2 3", ":3");
      for (int popped = 1; popped <= 3; popped++) {
        redis.is("RPOP q", String.valueOf(popped)).is("PING", "+PONG");
        assertThat(log.floor).hasValue(popped);
      }
    }
  }
}
