package io.blipmq.ratis;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Applier;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * The Ratis state machine, which passes committed entries to the {@link Applier}. The state is the
 * node's journal, so a snapshot has no files: it is only the position that the journal has synced.
 *
 * <p>Ratis applies from one thread, and a journal copy runs on another. Each holds {@link #turn}
 * while it works.
 */
final class ReplicatedMachine extends BaseStateMachine {
  private static final Logger LOG = Logger.of(ReplicatedMachine.class);
  private static final CompletableFuture<Message> APPLIED =
      CompletableFuture.completedFuture(Message.EMPTY);

  /** An entry for the log, if this node still leads in that term. */
  record Proposal(long term, ByteString entry) implements Message {
    @Override
    public ByteString getContent() {
      return entry;
    }
  }

  private final Applier applier;
  private final ClusterConfig config;
  private final Semaphore turn = new Semaphore(1);

  private volatile LogPosition kept;
  private volatile LogPosition passedOn;

  /** The term of the last configuration in the log; a leader's first entry is one. */
  private long configured;

  /** Whether that configuration has too few nodes to serve clients. */
  private boolean alone;

  /** A term in which this node leads, until the applier has been notified; otherwise 0. */
  private long untold;

  /**
   * Creates the state machine of a group.
   *
   * @param kept the last entry in the journal
   */
  ReplicatedMachine(Applier applier, LogPosition kept, ClusterConfig config) {
    this.config = config;
    this.applier = applier;
    this.kept = kept;
    this.passedOn = kept;
    setLastAppliedTermIndex(termIndex(kept));
  }

  // --- life cycle -------------------------------------------------------------------------------

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage)
      throws IOException {
    super.initialize(server, group, storage);
    // If a backup of an earlier cluster founds this one, its term must not go backwards.
    if (storage.getMetadataFile().getMetadata().getTerm() < kept.term()) {
      storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(kept.term(), null));
    }
    getLifeCycle().startAndTransition(() -> {});
  }

  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  /** Resumes after the last entry of a copied journal. */
  @Override
  public void reinitialize() {
    setLastAppliedTermIndex(termIndex(kept));
    getLifeCycle().startAndTransition(() -> {});
  }

  /**
   * Ratis closes its log next. Version 3.3 holds the log's lock for that, and waits for a thread
   * that may be waiting for the same lock. Ending that thread first prevents the deadlock.
   */
  @Override
  public void close() {
    String eviction = getId() + "@" + getGroupId() + "-cacheEviction";
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().startsWith(eviction)) {
        thread.interrupt();
        Uninterruptibles.joinUninterruptibly(thread);
      }
    }
  }

  // --- entries ----------------------------------------------------------------------------------

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    if (!(request.getMessage() instanceof Proposal proposal)) {
      throw new StateMachineException("only the leader can propose entries", false);
    }
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setStateMachineContext(proposal.term())
        .build();
  }

  /** Rejects proposals from earlier terms. Runs under Ratis' lock, so the term cannot change. */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction)
      throws IOException {
    long term = division().getInfo().getCurrentTerm();
    if (!transaction.getStateMachineContext().equals(term)) {
      throw new StateMachineException("proposed in an earlier term than " + term, false);
    }
    return transaction;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    var at = new LogPosition(entry.getTerm(), entry.getIndex());
    turn.acquireUninterruptibly();
    try {
      // Skip entries that a copied journal already has.
      if (at.index() > passedOn.index()) {
        passedOn = at;
        applier.committed(at, entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
      }
    } finally {
      turn.release();
    }
    setLastAppliedTermIndex(TermIndex.valueOf(entry));
    return APPLIED;
  }

  // --- who leads --------------------------------------------------------------------------------

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    configured = term;
    alone = config.lacksSecondNode(configuration.getPeersCount());
    tellLeading();
  }

  /** Called by the applying thread, directly after {@link #notifyConfigurationChanged}. */
  @Override
  public void notifyLeaderReady() {
    untold = configured;
    tellLeading();
  }

  private void tellLeading() {
    if (alone || untold == 0 || untold != configured) {
      return;
    }
    untold = 0;
    applier.leading(configured);
    DivisionInfo now = division().getInfo();
    if (!now.isLeader() || now.getCurrentTerm() != configured) {
      // Leadership was lost meanwhile, and Ratis may have reported that before the call above.
      applier.deposed();
    }
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    applier.deposed();
  }

  /** Stops replicating, so that another node leads. Ratis never writes to a failed log again. */
  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
    LOG.error("cannot write the Raft log; this node has stopped replicating", cause);
    Supervisor.startTask("blipmq-log-failed", () -> division().close());
  }

  private RaftServer.Division division() {
    try {
      return getServer().join().getDivision(getGroupId());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // --- positions --------------------------------------------------------------------------------

  /** Notes that the journal has synced everything up to this entry. */
  void keep(LogPosition position) {
    if (position.index() > kept.index()) {
      kept = position;
    }
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return kept.equals(LogPosition.NONE)
        ? null
        : new FileListSnapshotInfo(List.of(), termIndex(kept));
  }

  /**
   * Copies the leader's journal. Ratis asks this of every new node, even if the leader has all
   * entries; the copy is needed then too, because the founder's journal may be older than the
   * cluster.
   */
  @Override
  public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(
      RoleInfoProto roles, TermIndex first) {
    String leader = roles.getFollowerInfo().getLeaderInfo().getId().getId().toStringUtf8();
    LOG.info("the log of the leader, {}, begins at entry {}; copying its journal", leader, first);
    var copied = new CompletableFuture<TermIndex>();
    Supervisor.startTask("blipmq-copy", () -> copy(leader, copied));
    return copied;
  }

  private void copy(String leader, CompletableFuture<TermIndex> copied) {
    turn.acquireUninterruptibly();
    try {
      TermIndex end = division().getRaftLog().getLastEntryTermIndex();
      if (end != null) {
        CopyNote.write(config.folder(), new LogPosition(end.getTerm(), end.getIndex()));
      }
      LogPosition last = applier.farBehind(leader).join();
      kept = last;
      passedOn = last;
      copied.complete(last.equals(LogPosition.NONE) ? null : termIndex(last));
    } catch (CompletionException | CancellationException e) {
      // The node has logged the reason, or is stopping.
      LOG.debug("copying the journal failed", e);
      copied.completeExceptionally(e);
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn("cannot begin to copy the journal", e);
      copied.completeExceptionally(e);
    } finally {
      turn.release();
    }
  }

  // --- questions --------------------------------------------------------------------------------

  @Override
  public CompletableFuture<Message> queryStale(Message question, long minIndex) {
    return applier
        .asked(question.getContent().asReadOnlyByteBuffer())
        .thenApply(answer -> Message.valueOf(ByteString.copyFrom(answer)));
  }

  /** Converts a position. Ratis counts from 0, but its first entry is its own, so indexes match. */
  private static TermIndex termIndex(LogPosition position) {
    return position.equals(LogPosition.NONE)
        ? TermIndex.INITIAL_VALUE
        : TermIndex.valueOf(position.term(), position.index());
  }

  static LogPosition position(TermIndex at) {
    return at.getIndex() < 1 ? LogPosition.NONE : new LogPosition(at.getTerm(), at.getIndex());
  }
}
