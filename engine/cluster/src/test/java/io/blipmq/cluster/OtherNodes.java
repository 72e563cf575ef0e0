package io.blipmq.cluster;

import io.blipmq.journal.format.FormatLevel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** A cluster whose other nodes say of themselves what a test wants. */
final class OtherNodes implements Replicator {
  private List<Member> members;
  final List<Change> changes = new ArrayList<>();
  private long freeBytes = Long.MAX_VALUE;

  /** What this node does; a follower's leader is "a". */
  Standing.Role role = Standing.Role.LEADER;

  long committed;
  long applied;

  /** What the others have applied; a node that is missing does not answer. */
  final Map<String, Long> theirs = new HashMap<>(Map.of("a", 0L, "c", 0L));

  /** The conditions of their journals, other than healthy. */
  final Map<String, JournalCondition> conditions = new HashMap<>();

  /** Answers the questions about a snapshot, which has no files by default. */
  BiFunction<String, Question, CompletableFuture<ByteBuffer>> snapshots =
      (_, _) -> CompletableFuture.completedFuture(ByteBuffer.allocate(Long.BYTES));

  String keys = "";
  int format = FormatLevel.NEWEST;

  /** The arguments of the last purge. */
  List<Long> purged = List.of();

  OtherNodes(List<Member> members) {
    this.members = members;
  }

  void areNow(List<Member> now) {
    members = now;
  }

  void haveFreeBytes(long bytes) {
    freeBytes = bytes;
  }

  @Override
  public Standing standing() {
    return new Standing(
        role,
        1,
        Optional.of(role == Standing.Role.LEADER ? "b" : "a"),
        new LogPosition(1, committed),
        new LogPosition(1, applied),
        members);
  }

  @Override
  public CompletableFuture<ByteBuffer> ask(String node, ByteBuffer question) {
    if (!(Question.decode(question) instanceof Question.Introduce)) {
      return snapshots.apply(node, Question.decode(question));
    }
    return theirs.containsKey(node)
        ? CompletableFuture.completedFuture(
            new Introduction(
                    0,
                    theirs.get(node),
                    freeBytes,
                    "",
                    true,
                    keys,
                    format,
                    conditions.getOrDefault(node, JournalCondition.HEALTHY))
                .encode())
        : new CompletableFuture<>();
  }

  @Override
  public void start(LogPosition stored, Applier applier) {}

  @Override
  public boolean propose(long term, ByteBuffer entry) {
    return false;
  }

  @Override
  public void purge(LogPosition kept, long appliedByAll) {
    purged = List.of(kept.index(), appliedByAll);
  }

  @Override
  public CompletableFuture<Void> change(Change wanted) {
    changes.add(wanted);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void close() {}
}
