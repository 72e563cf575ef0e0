package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Durability;
import io.blipmq.core.port.Heartbeat;
import java.nio.file.FileSystemException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The process has no file descriptor left when the journal begins a segment. */
final class DescriptorShortageTest {
  private static final String TEXT = "x".repeat(40_000);

  private final MemoryDisk disk = new MemoryDisk();
  private final Answers answers = new Answers();

  private static JournalConfig config(String policy) {
    return LogOnDisk.config(policy).withSegmentBytes(64 << 10);
  }

  private void appendWhileShort(Journal journal, String failingCall, Durability durability) {
    LogOnDisk.append(journal, TEXT, TEXT);
    var refusals = new AtomicInteger();
    disk.onCall((call, name) -> {
      if (call.equals(failingCall)) {
        refusals.incrementAndGet();
        throw new FileSystemException(name, null, "Too many open files");
      }
    });
    journal.append(Records.publish(0, TEXT), durability, answers.listener(0));
    await().until(() -> refusals.get() >= 3 || !journal.health().healthy());
  }

  private static boolean isIdle(Journal journal) {
    return journal.heartbeats().stream().allMatch(one -> one.step() == Heartbeat.IDLE);
  }

  @ParameterizedTest
  @CsvSource({
    "none, create, LOG",
    "none, open, SYNCED",
    "always, syncFolder, SYNCED",
    "interval_ms:1, syncFolder, LOG"
  })
  void theJournalWaitsAndLosesNothing(String policy, String call, Durability durability) {
    try (Journal journal = LogOnDisk.open(config(policy), disk)) {
      appendWhileShort(journal, call, durability);
      assertThat(journal.health().reason()).isEmpty();
      assertThat(isIdle(journal)).isFalse();

      disk.onCall((_, _) -> {});
      assertThat(answers.await(1)).allMatch(Answers.Answer::stored);
      LogOnDisk.append(journal, "later");
      await().until(() -> isIdle(journal));
    }
    assertThat(LogOnDisk.read(config(policy), disk)).containsExactly(TEXT, TEXT, TEXT, "later");
  }

  @Test
  @Tag("expects:journal_failed")
  void closingEndsTheWaitAndRefusesTheRecord() {
    try (Journal journal = LogOnDisk.open(config("always"), disk)) {
      appendWhileShort(journal, "create", Durability.SYNCED);
    }
    disk.onCall((_, _) -> {});

    assertThat(answers.await(1)).noneMatch(Answers.Answer::stored);
    assertThat(LogOnDisk.read(config("always"), disk)).containsExactly(TEXT, TEXT);
  }
}
