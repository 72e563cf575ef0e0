package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.FsyncPolicy;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AdmissionTest {
  private static final LogRecord AGREED = new LogRecord.TopicDeleted(1);
  private static final LogRecord ALONE = new LogRecord.SubscriptionClosed(1);
  private static final LogRecord ENTRY_OF_TWO = new LogRecord.Applied(1, 4, 2);

  private final Stored raft = new Stored();
  private final Admission admission = new Admission(raft);

  private static final class Stored implements StoredRaft {
    boolean joined = true;
    LogPosition base = LogPosition.NONE;
    Optional<ByteBuffer> entry = Optional.empty();
    Admitted admitted = Admitted.UNKNOWN;

    @Override
    public boolean hasJoined() {
      return joined;
    }

    @Override
    public Optional<LogPosition> base() {
      return Optional.of(base);
    }

    @Override
    public boolean hasProposals() {
      return entry.isPresent();
    }

    @Override
    public Optional<ByteBuffer> proposal(LogPosition at) {
      return entry;
    }

    @Override
    public Admitted admitted() {
      return admitted;
    }

    @Override
    public void admit(boolean hasRecords) {
      admitted = hasRecords ? Admitted.RECORDS : Admitted.EMPTY;
    }
  }

  private static JournalPosition journal(LogRecord... records) {
    var position = new JournalPosition();
    List.of(records).forEach(position::see);
    return position;
  }

  private void agreeOnTwoRecords() {
    raft.entry =
        Optional.of(new BatchCodec().encode(new Batch(1, 1, List.of(AGREED, AGREED)), 1_000));
  }

  @Test
  void admitsWhatAnEarlierReleaseConvertedOrRescued() {
    assertThat(admission.ranAlone(journal(ALONE))).isFalse();
    raft.base = new LogPosition(2, 4);
    assertThat(admission.ranAlone(journal(ENTRY_OF_TWO, AGREED, AGREED, ALONE))).isFalse();
    agreeOnTwoRecords();
    assertThat(admission.ranAlone(journal(ALONE, ENTRY_OF_TWO, AGREED, AGREED))).isFalse();
  }

  @Test
  void keepsOutAMemberOfAnEarlierReleaseThatRanAlone() {
    agreeOnTwoRecords();
    assertThat(admission.ranAlone(journal(ENTRY_OF_TWO, AGREED, AGREED, ALONE))).isTrue();
  }

  @Test
  void keepsOutAMemberWhoseOwnCheckpointHidesItsPosition() {
    raft.base = new LogPosition(2, 4);
    assertThat(admission.ranAlone(journal(new LogRecord.CheckpointBegin(1, 0, 0, 0), ALONE)))
        .isTrue();
  }

  @Test
  void keepsOutAMemberOfAnIdleClusterButNotANodeThatNeverJoined() {
    raft.admit(false);
    assertThat(admission.ranAlone(journal(ALONE))).isTrue();
    raft.joined = false;
    assertThat(admission.ranAlone(journal(ALONE))).isFalse();
  }

  @Test
  void noticesOtherRecordsInPlaceOfTheRestOfAnEntry() {
    agreeOnTwoRecords();
    assertThat(admission.ranAlone(journal(ENTRY_OF_TWO, AGREED))).isFalse();
    assertThat(admission.ranAlone(journal(ENTRY_OF_TWO, AGREED, ALONE))).isTrue();
  }

  @Test
  void aJournalLacksRecordsIfItWasEmptiedOrEndsBeforeTheLog() {
    assertThat(admission.lacksRecords(journal())).isFalse();
    admission.keepOut();
    assertThat(admission.lacksRecords(journal())).isTrue();
    raft.base = new LogPosition(1, 4);
    assertThat(admission.lacksRecords(journal(ENTRY_OF_TWO, AGREED, AGREED))).isFalse();
    assertThat(admission.lacksRecords(journal(ENTRY_OF_TWO, AGREED))).isTrue();
  }

  @Test
  void anUnreadableEntryDoesNotShowThatANodeRanAlone() {
    agreeOnTwoRecords();
    raft.entry.ifPresent(entry -> entry.limit(entry.limit() - 1));
    assertThat(admission.ranAlone(journal(ENTRY_OF_TWO, AGREED, ALONE))).isFalse();
  }

  @Test
  void admittingAJournalSealsItAndNotesWhetherItHasRecords(@TempDir Path folder) {
    try (Journal journal = Journal.open(JournalConfig.of(folder, new FsyncPolicy.None()))) {
      var store = new LocalStore(journal, new SystemThreads());
      store.replay((_, _) -> {}, _ -> {});
      admission.admit(store);
      assertThat(raft.admitted).isEqualTo(StoredRaft.Admitted.EMPTY);

      store.position().see(ALONE);
      admission.admit(store);
      assertThat(raft.admitted).isEqualTo(StoredRaft.Admitted.RECORDS);
      assertThat(new Admission(raft).ranAlone(store.position())).isFalse();
    }
  }
}
