package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.Journal;
import io.blipmq.journal.format.SegmentDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The condition of this node's journal, and what follows from it. Any thread.
 *
 * <p>A damaged journal stays in use until a healthy node can replace it. Meanwhile it is not handed
 * on, and reads of the damaged messages fail. Only if every member is damaged does the cluster
 * accept the loss, as a single broker does.
 */
final class OwnJournal implements SnapshotServer.Source {
  private final CopySources sources;
  private final JournalProof proof;

  /** The other members' latest answers. */
  private final Supplier<Map<String, Introduction>> answers;

  private volatile @Nullable LocalStore store;

  /** Why no engine can run on the journal; empty if one can. */
  private volatile String unusable = "";

  OwnJournal(
      CopySources sources, NodeThreads threads, Supplier<Map<String, Introduction>> answers) {
    this.sources = sources;
    this.answers = answers;
    proof = new JournalProof(threads);
  }

  /** Takes a journal that has been read, and checks its older records. The node's thread. */
  void opened(LocalStore opened) {
    proof.checkAll(opened.journal());
    store = opened;
  }

  /** Notes that no engine can run on the journal, until it is replaced. */
  void unusable(String reason) {
    unusable = reason;
  }

  /** Notes that a copy has replaced the journal. The node's thread. */
  void replaced() {
    store = null;
    unusable = "";
    proof.reset();
  }

  boolean isUnusable() {
    return !unusable.isEmpty();
  }

  JournalCondition condition() {
    if (isUnusable()) {
      return JournalCondition.UNUSABLE;
    }
    LocalStore now = store;
    return now != null && now.isDamaged() ? JournalCondition.DAMAGED : JournalCondition.HEALTHY;
  }

  /** Returns whether the journal is damaged, and another node has a healthy one. */
  boolean isRepairable() {
    return condition() == JournalCondition.DAMAGED && !sources.healthy(answers.get(), "").isEmpty();
  }

  /** Returns whether all these other members are damaged too. */
  boolean isLossFinal(List<String> others) {
    return sources.allDamaged(others, answers.get());
  }

  /** Returns the node that should lead in place of this one, if there is one. */
  Optional<String> successor() {
    Map<String, Introduction> now = answers.get();
    return Stream.concat(sources.healthy(now, "").stream(), sources.usable(now, "").stream())
        .findFirst();
  }

  /** Returns what is wrong with the journal, and the remedy. */
  Optional<String> problem() {
    String remedy =
        "; it is replaced as soon as a node with a healthy journal is running. If there is none,"
            + " see \"Damage\" in docs/cluster.md";
    return switch (condition()) {
      case HEALTHY -> Optional.empty();
      case DAMAGED -> Optional.of("this node's journal is damaged" + remedy);
      case UNUSABLE -> Optional.of("this node's journal " + unusable + remedy);
    };
  }

  @Override
  public LogSnapshot snapshot() {
    return journal().snapshot();
  }

  @Override
  public void prove(StoredFile file) {
    SegmentDescriptor.firstId(file.name()).ifPresent(segment -> proof.check(journal(), segment));
    if (isRepairable()) {
      throw new BlipException.StorageFailed("its journal is damaged, and another node's is not");
    }
  }

  private Journal journal() {
    LocalStore now = store;
    if (now == null) {
      throw new BlipException.ShuttingDown("the journal is not open");
    }
    return now.journal();
  }
}
