package io.blipmq.journal;

import static io.blipmq.journal.DamagedJournal.GROUP;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.BrokerConfig;
import io.blipmq.journal.BrokerOnDisk.Got;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A job's record is damaged while the broker runs. Its status tells whether it will still run. */
final class DamagedJobTest {
  private static final int JOBS = 1_000;
  private static final String UNREADABLE = "dropped: the journal could not read it";

  private final BrokerOnDisk at =
      new BrokerOnDisk(LogOnDisk.config("always"), BrokerConfig.defaults(4 << 20));

  @BeforeEach
  void leaveABacklogOnDisk() {
    at.subscribe("mail", GROUP).close();
    for (int i = 0; i < JOBS; i++) {
      assertThat(at.publish("mail", "job " + i + " ".repeat(5_000))).isNull();
    }
  }

  @Test
  @Tag("expects:journal_damaged")
  @Tag("expects:messages_lost")
  void theStatusNamesTheDamageBeforeAWorkerMeetsIt() throws IOException {
    damage("job 5 ");

    assertThat(List.of(status(4), status(5), status(6)))
        .containsExactly("waiting", UNREADABLE, "waiting");
    assertThat(at.poll(at.subscribe("mail", GROUP)))
        .extracting(Got::offset)
        .startsWith(0L, 1L, 2L, 3L, 4L, 6L);
    assertThat(status(5)).isEqualTo(UNREADABLE);
  }

  @Test
  @Tag("expects:journal_damaged")
  void aJobThatItsGroupHasReadAheadStillWaits() throws IOException {
    var worker = at.subscribe("mail", GROUP);
    while (worker.poll((_, _, _, _, _) -> true, 1) == 0) {
      at.pump();
    }
    damage("job 5 ");

    assertThat(status(5)).isEqualTo("waiting");
    assertThat(at.poll(worker)).extracting(Got::offset).startsWith(1L, 2L, 3L, 4L, 5L, 6L);
  }

  private String status(long offset) {
    return at.call(() -> at.broker().admin().jobStatus("mail", "0-" + offset, "g")).toString();
  }

  private void damage(String text) throws IOException {
    for (String name : at.disk().names()) {
      int position = new String(at.disk().content(name), ISO_8859_1).indexOf(text);
      if (position >= 0) {
        try (var file = at.disk().open(name)) {
          file.write(ByteBuffer.allocate(1), position);
        }
        return;
      }
    }
    throw new AssertionError("no file has " + text);
  }
}
