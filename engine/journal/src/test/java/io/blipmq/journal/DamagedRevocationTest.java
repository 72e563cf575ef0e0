package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.topic.table.Table;
import io.blipmq.journal.format.SegmentDescriptor;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One damaged bit in the record that revoked an API key. */
final class DamagedRevocationTest {
  private static final String KEY = "former";

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("always").withSegmentBytes(64 << 20), BrokerConfig.defaults(256 << 20));

  @ParameterizedTest
  @ValueSource(ints = {0, 1_500})
  void theKeyStaysRevoked(int earlierTopics) {
    for (int i = 0; i < earlierTopics; i++) {
      at.broker().topic("t".repeat(100) + i);
    }
    int revocation = addAndRevoke();
    restartWithDamageAt(revocation);
    assertThat(keys().get(KEY)).isNull();

    at.journal().close();
    at.restart();
    assertThat(keys().get(KEY)).isNull();
  }

  @Test
  void aLaterKeyOfTheSameNameStays() {
    int revocation = addAndRevoke();
    keys().put(KEY, Message.of("second"), Table.NOBODY);
    restartWithDamageAt(revocation);

    assertThat(keys().get(KEY).text()).isEqualTo("second");
  }

  /** Returns a position in the record of the revocation. */
  private int addAndRevoke() {
    keys().put(KEY, Message.of("first"), Table.NOBODY);
    keys().remove(KEY, Table.NOBODY);
    at.pump();
    return new String(segment(), StandardCharsets.ISO_8859_1).lastIndexOf(KEY);
  }

  private void restartWithDamageAt(int position) {
    at.pump();
    at.journal().close();
    at.kill();
    byte[] bytes = segment();
    bytes[position] ^= 1;
    at.disk().put(SegmentDescriptor.name(1), bytes);
    at.start();
    assertThat(at.journal().damages()).hasSize(1);
  }

  private byte[] segment() {
    return at.disk().content(SegmentDescriptor.name(1));
  }

  private Table keys() {
    return at.broker().table(BrokerTables.API_KEYS);
  }
}
