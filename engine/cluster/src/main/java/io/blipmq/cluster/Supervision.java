package io.blipmq.cluster;

import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Standing.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Looks after a node once a second: asks the others how they are, deletes what of the cluster's log
 * nobody needs, refuses messages before a disk is full, and sees when the node has to begin anew.
 * One thread, {@code blipmq-cluster}; what it has found, any may read.
 */
final class Supervision {
  private static final Logger LOG = Logger.of(Supervision.class);

  /** Under load there are always some that a node has not applied yet. */
  private static final long FEW_ENTRIES = 100;

  /** Who leads and lets no clients in for so long is to let another node lead. */
  private static final long PATIENCE_NANOS = 10_000_000_000L;

  /** A node that has copied the journal has still to read it, and to fetch what came since. */
  private static final int LOOKS_AFTER_COPY = 60;

  private final ClusterConfig config;
  private final NodeThreads threads;
  private final NodeCounters counters;
  private final LongSupplier freeBytes;
  private final Neighbours neighbours;

  private Optional<String> leader = Optional.empty();
  private LogPosition purged = LogPosition.NONE;
  private int looksUntilPurge;
  private long idleSinceNanos;
  private volatile long logBytes;
  private volatile String shortage = "";

  /**
   * @param freeBytes what the journal's disk has left
   */
  Supervision(
      ClusterConfig config, NodeThreads threads, NodeCounters counters, LongSupplier freeBytes) {
    this.config = config;
    this.threads = threads;
    this.counters = counters;
    this.freeBytes = freeBytes;
    neighbours = new Neighbours(threads.wall()::millis);
    idleSinceNanos = threads.nanos();
  }

  /**
   * One look.
   *
   * @param serves whether an engine of this node leads, and lets clients in
   * @param copied whether a node copies this one's journal, and needs what comes behind it
   * @return whether the node's part in the cluster has ended by itself
   */
  boolean look(Replicator replicator, ClusterLog log, boolean serves, boolean copied) {
    Standing now = replicator.standing();
    if (now.leader().isPresent() && !now.leader().equals(leader)) {
      leader = now.leader();
      counters.elections.incrementAndGet();
    }
    neighbours.ask(config.node(), replicator);
    looksUntilPurge = copied ? LOOKS_AFTER_COPY : Math.max(0, looksUntilPurge - 1);
    if (looksUntilPurge == 0) {
      purge(replicator, log.synced());
    }
    logBytes = bytesIn(config.folder());
    shortage = shortage(now);
    log.refuseMessages(shortage);
    letLead(replicator, now, serves);
    return now.role() == Role.CLOSED;
  }

  private void purge(Replicator replicator, LogPosition synced) {
    if (synced.index() > purged.index()) {
      purged = synced;
      replicator.purge(synced);
    } else if (!ownShortage().isEmpty()) {
      // It keeps less for other nodes now.
      replicator.purge(purged);
    }
  }

  private static long bytesIn(Path folder) {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (IOException | UncheckedIOException e) {
      // A file was deleted meanwhile; the next round has another look.
      return 0;
    }
  }

  /** Why messages are refused: a log that once found its disk full is not written any more. */
  private String shortage(Standing now) {
    String own = ownShortage();
    if (!own.isEmpty()) {
      return own;
    }
    long full =
        neighbours.stats().values().stream()
            .filter(other -> other.freeBytes() < config.minFreeBytes())
            .count();
    return full > 0 && 2 * full >= now.members().size()
        ? "%d of the cluster's %d nodes have less than %d bytes left on their disks; make space there"
            .formatted(full, now.members().size(), config.minFreeBytes())
        : "";
  }

  /** The same, if it is this node's disk. */
  String ownShortage() {
    long free = freeBytes.getAsLong();
    return free < config.minFreeBytes()
        ? "the disk of %s has %d bytes left, and a cluster's node needs %d; make space there"
            .formatted(config.node(), free, config.minFreeBytes())
        : "";
  }

  private void letLead(Replicator replicator, Standing now, boolean serves) {
    Optional<String> withSpace =
        now.role() == Role.LEADER && !ownShortage().isEmpty() ? nodeWithSpace() : Optional.empty();
    if (withSpace.isPresent()) {
      LOG.warn("event=cluster_lead_given_up node={}: its disk is nearly full", config.node());
      var unused = replicator.change(new Change.MoveLeader(withSpace.get()));
    }
    if (serves || now.role() != Role.LEADER || isAlone(now)) {
      idleSinceNanos = threads.nanos();
    } else if (threads.nanos() - idleSinceNanos > PATIENCE_NANOS) {
      idleSinceNanos = threads.nanos();
      LOG.warn("event=cluster_lead_given_up node={}: it lets no clients in", config.node());
      var unused = replicator.change(new Change.StepDown());
    }
  }

  private Optional<String> nodeWithSpace() {
    return neighbours.stats().entrySet().stream()
        .filter(other -> other.getValue().freeBytes() >= config.minFreeBytes())
        .filter(other -> other.getValue().lagEntries() <= FEW_ENTRIES)
        .map(Map.Entry::getKey)
        .findAny();
  }

  /** Where clients reach a node. */
  Optional<String> address(String node) {
    return node.equals(config.node())
        ? Optional.of(config.advertise()).filter(address -> !address.isEmpty())
        : neighbours.address(node);
  }

  /** How the other nodes are. */
  Map<String, NodeStats.OtherNode> others() {
    return neighbours.stats();
  }

  /**
   * Whether this node is a member, and has nearly all that it knows to be committed, or another one
   * has applied.
   */
  boolean isCaughtUp(Standing now) {
    long most = Math.max(now.committed().index(), neighbours.lastApplied());
    return now.members().stream().anyMatch(member -> member.node().equals(config.node()))
        && !isAlone(now)
        && now.applied().index() + FEW_ENTRIES >= most;
  }

  /** Whether the cluster has only its founder yet. */
  boolean isAlone(Standing now) {
    return config.lacksSecondNode(now.members().size());
  }

  /** What the cluster's log takes on this node's disk. */
  long logBytes() {
    return logBytes;
  }

  /** What is wrong, if anything is. */
  Optional<String> problem() {
    return shortage.isEmpty() ? neighbours.skewed() : Optional.of(shortage);
  }
}
