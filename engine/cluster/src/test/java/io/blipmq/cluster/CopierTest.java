package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A damaged node whose Raft log ends at entry 3 copies a journal that ends at entry 7. */
@Tag("expects:cluster_journal_damaged")
final class CopierTest {
  private final OtherNodes others = new OtherNodes(List.of(new Member("a", "127.0.0.1:1")));
  private final List<Long> committedAtCopies = new ArrayList<>();
  private int entriesPerWait;
  private Copier copier;

  @BeforeEach
  void damage() {
    var threads = new SteppedThreads();
    threads.duringWait = () -> others.committed += entriesPerWait;
    var sources = new CopySources();
    var journal = new OwnJournal(sources, threads, Map::of);
    journal.unusable("is too damaged to be opened");
    JournalReceiver receiver = (_, _, _) -> committedAtCopies.add(others.committed);
    copier = new Copier("b", threads, journal, sources, receiver, new NodeCounters());
    others.committed = 3;
    others.theirs.put("a", 7L);
  }

  @Test
  void aRepairWaitsUntilTheRaftLogHasTheEntriesOfTheCopy() {
    entriesPerWait = 1;
    copier.copyIfDue(others, 0);

    assertThat(committedAtCopies).containsExactly(7L);
  }

  @Test
  void aRepairLeavesTheJournalIfTheRaftLogStaysBehind() {
    copier.copyIfDue(others, 0);

    assertThat(committedAtCopies).isEmpty();
  }

  @Test
  void anOrderedCopyDoesNotWaitForTheRaftLog() {
    var _ = copier.order("a");
    copier.copyIfDue(others, 0);

    assertThat(committedAtCopies).containsExactly(3L);
  }
}
