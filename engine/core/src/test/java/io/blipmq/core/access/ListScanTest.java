package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.Leases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scans of a list with gaps that only the journal holds. */
final class ListScanTest {
  @ParameterizedTest(name = "from the left: {0}")
  @ValueSource(booleans = {false, true})
  void readsAcrossSmallGaps(boolean fromLeft) {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(BrokerConfig.defaults(8 << 20), log);
    Broker broker = engine.broker;
    var group = broker.access(LocalCaller.BROKER).openGroup("t", "g", new StartPosition.Earliest());
    var leases = group.leases(new Leases.Terms("test", Duration.ofMinutes(1), _ -> {}));
    var list =
        TopicList.open(broker.topic("t"), group, leases, broker.table("sides"), broker.budget());
    list.placed(0, 300, true);
    List<Long> expected = new ArrayList<>();
    for (long offset = 0; offset < 600; offset++) {
      engine.publish("t", Message.of(new byte[offset % 200 == 51 ? 300_000 : 1]));
      if (offset % 2 == 1) {
        group.discardWaiting(offset, offset + 1);
      } else {
        expected.add(offset < 300 ? 0 : expected.size(), offset);
      }
    }
    for (int i = 0; i < 200; i++) {
      engine.publish("t", Message.of(new byte[100_000]));
      engine.advance(Duration.ofSeconds(1));
    }
    var values = list.values(false).slice(0, expected.size());
    int before = log.reads();

    List<Long> seen = new ArrayList<>();
    values.scan(fromLeft, (offset, _) -> seen.add(offset));

    assertThat(seen).isEqualTo(fromLeft ? expected : expected.reversed());
    assertThat(log.reads() - before).isBetween(1, 40);
  }
}
