package io.blipmq.cluster;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Passes a replicator's events to the current engine's log. Between two engines, the applying
 * thread waits. Each replicator has its own instance.
 */
final class Applying implements Applier {
  private static final Logger LOG = Logger.of(Applying.class);

  private final Monitor monitor;
  private final Exchange exchange;
  private final Copier copier;

  // All guarded by the monitor.

  private @Nullable ClusterLog log;
  private LogPosition applied = LogPosition.NONE;
  private long leads;
  private boolean failed;
  private boolean over;
  private boolean skipping;
  private String problem = "";

  Applying(Monitor monitor, Exchange exchange, Copier copier) {
    this.copier = copier;
    this.monitor = monitor;
    this.exchange = exchange;
  }

  // --- the replicator ---------------------------------------------------------------------------

  @Override
  public void committed(LogPosition at, ByteBuffer entry) {
    Optional<ClusterLog> next = awaitLogBut(null, at);
    try {
      while (next.isPresent() && !next.get().apply(at, entry)) {
        next = awaitLogBut(next.get(), at);
      }
      monitor.change(() -> applied = over ? applied : at);
    } catch (NewerRecordException e) {
      stopAt(at, "has " + e.getMessage() + ", which this BlipMQ does not support; upgrade BlipMQ");
    } catch (MalformedRecordException e) {
      stopAt(at, "is damaged: " + e.getMessage());
    } catch (RuntimeException | Error e) {
      LOG.error("event=cluster_entry_failed index={} restarting this node's engine", at.index(), e);
      fail();
      awaitOver();
    }
  }

  /**
   * Waits for the next engine's log, not the one that ended. Returns empty after {@link #end}, or
   * if the entry is skipped.
   */
  private Optional<ClusterLog> awaitLogBut(@Nullable ClusterLog ended, LogPosition at) {
    return monitor.await(() -> {
      // Count a skipped entry at once, or a log that lacks it could be accepted meanwhile.
      applied = skipping ? at : applied;
      if (over || skipping) {
        return Optional.of(Optional.empty());
      }
      ClusterLog now = log;
      return now == null || now.equals(ended) ? Optional.empty() : Optional.of(Optional.of(now));
    });
  }

  /** Stops applying entries. The node keeps running and voting. */
  private void stopAt(LogPosition at, String why) {
    String reason = "entry " + at.index() + " of the cluster's log " + why;
    LOG.error("event=cluster_stopped reason=\"{}\"", reason);
    monitor.change(() -> problem = reason);
    awaitOver();
  }

  private void awaitOver() {
    monitor.until(() -> over);
  }

  @Override
  public void leading(long term) {
    monitor.change(() -> {
      leads = term;
      if (log != null) {
        log.lead(term);
      }
    });
  }

  @Override
  public void deposed() {
    monitor.change(() -> {
      leads = 0;
      if (log != null) {
        log.depose();
      }
    });
  }

  @Override
  public boolean mayJoinAnotherCluster() {
    return monitor.locked(() -> {
      if (log != null && log.isEmpty()) {
        return true;
      }
      problem =
          "this node's journal is not from this cluster; to join the cluster, stop the"
              + " node and move the journal away. To keep using that journal, see \"restore\""
              + " in docs/cluster.md";
      return false;
    });
  }

  @Override
  public boolean mayFoundCluster() {
    return monitor.locked(() -> log != null);
  }

  @Override
  public CompletableFuture<LogPosition> farBehind(String leader) {
    CompletableFuture<LogPosition> copied = copier.order(leader);
    // End the current log, so that the copy can run. A later log finds the pending copy itself.
    boolean late =
        monitor.locked(() -> {
          if (log != null) {
            log.end();
          }
          return over;
        });
    if (late) {
      copier.cancel();
    }
    return copied;
  }

  @Override
  public CompletableFuture<ByteBuffer> asked(ByteBuffer question) {
    return exchange.asked(question);
  }

  // --- the node ---------------------------------------------------------------------------------

  /**
   * Passes events to a new log from now on.
   *
   * @param stored the last entry in that log's journal
   * @param led the last term in which an engine of this node has led
   * @return false if the replicator must be restarted instead
   */
  boolean passTo(ClusterLog next, LogPosition stored, long led) {
    return monitor.locked(() -> {
      if (failed || stored.index() < applied.index() || (leads != 0 && leads == led)) {
        return false;
      }
      log = next;
      skipping = false;
      if (leads != 0) {
        next.lead(leads);
      }
      monitor.wake();
      return true;
    });
  }

  /** Skips entries until the next log, because there is no journal. The Raft log keeps them. */
  void skip() {
    monitor.change(() -> {
      skipping = true;
      log = null;
    });
  }

  /** Ends the current engine because the replicator has stopped by itself. */
  void fail() {
    monitor.change(() -> {
      failed = true;
      if (log != null) {
        log.end();
      }
    });
  }

  boolean hasFailed() {
    return monitor.locked(() -> failed);
  }

  /** Releases the applying thread, because the replicator is closing. */
  void end() {
    monitor.change(() -> over = true);
  }

  /** Returns why this node cannot apply entries; empty if it can. */
  String problem() {
    return monitor.locked(() -> problem);
  }
}
