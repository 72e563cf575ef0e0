package io.blipmq.core.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.topic.table.ExpiryRow;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** An expiry that came back after a restart would delete the messages published since its end. */
final class ExpiryOnFullDiskTest extends BacklogFixture {
  @Test
  void anExpiryThatEndsWhileTheDiskIsFullStaysRemovedAfterACrash() {
    Table expiries = engine.broker.table(ExpiryRow.TABLE);
    expiries.put("ended", new ExpiryRow(1, 1, true).encode(), Table.NOBODY);
    expiries.put("kept", new ExpiryRow(2, 1, true).encode(), Table.NOBODY);
    engine.settle();

    log().failWith(new BlipException.StorageFull("no space"));
    expiries.remove("ended", Table.NOBODY);
    engine.settle();
    log().failWith(null);
    engine.advance(Duration.ofSeconds(2));
    engine.settle();

    engine = Engine.on(engine.config, log().crash(0), engine.time);
    assertThat(engine.broker.table(ExpiryRow.TABLE).entries()).containsOnlyKeys("kept");
  }
}
