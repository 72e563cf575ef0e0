package io.blipmq.journal.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord.TablePut;
import org.junit.jupiter.api.Test;

final class WillLevelTest {
  @Test
  void aMemberThatWouldPublishACredentialGetsTheWillWithoutIt() {
    Message will =
        Message.builder("gone")
            .header("will-topic", "t")
            .header(TablePut.WILL_CREDENTIAL, "1")
            .build();
    var put = new TablePut(TablePut.WILLS, "device", will);
    assertThat(FormatLevel.lower(put, FormatLevel.RECEIPTS)).isSameAs(put);

    Message lowered = ((TablePut) FormatLevel.lower(put, FormatLevel.OLDEST)).value();
    assertThat(lowered.headers().toMap()).containsOnlyKeys("will-topic");
    assertThat(lowered.text()).isEqualTo("gone");
  }
}
