package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The errors of failed attempts have a small margin in a full journal. */
final class ErrorSpaceTest implements MessageLog.AppendListener {
  private static final int LIMIT = 262_144;
  private static final String TEXT = "x".repeat(500);

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withMaxBytes(LIMIT), BrokerConfig.defaults(2 << 20));
  private int stored;

  @Override
  public void appended(Durability durability) {
    stored++;
  }

  @Override
  public void failed(BlipException reason) {
    assertThat(reason).isInstanceOf(BlipException.StorageFull.class);
  }

  @Override
  public boolean isAwaited() {
    return false;
  }

  @Test
  void aFullJournalTakesErrorsUpToAQuarterOfTheMargin() {
    at.subscribe("jobs", SubscribeOptions.group("workers"));
    while (at.publish("jobs", TEXT) == null) {
      at.advance(Duration.ofMillis(10));
    }

    List<Message> error = List.of(Message.of(TEXT));
    for (int offset = 1; offset <= 100; offset++) {
      var record = new LogRecord.Publish(LogRecord.Publish.ERRORS, 1, offset, 0, 0, error);
      at.journal().append(record, Durability.MEMORY, this);
      at.pump();
    }

    assertThat(stored * TEXT.length()).isBetween(LIMIT / 64, LIMIT / 32);
  }
}
