package io.blipmq.cluster;

import io.blipmq.cluster.Standing.Role;
import io.blipmq.journal.SimulationTrace;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The rules of Raft without its messages: what a message would bring about happens in one step, or
 * does not. Each node has a log that survives everything; the nodes that are up and see each other
 * elect, copy and commit.
 */
final class SimulatedRaft {
  private final Random random;
  private final List<Peer> peers = new ArrayList<>();
  private boolean healed;
  private boolean keepsForAll;

  /** One without bytes is what a leader begins its term with. */
  private record Entry(long term, @Nullable ByteBuffer bytes) {}

  SimulatedRaft(Random random, List<Member> members) {
    this.random = random;
    members.forEach(member -> peers.add(new Peer(member, members)));
  }

  /** Makes the replicators of one process. */
  ReplicatorProvider provider(NodeThreads threads) {
    return new ReplicatorProvider() {
      @Override
      public Replicator open(ClusterConfig config) {
        return new Participant(peer(config.node()), threads);
      }

      @Override
      public StoredRaft stored(ClusterConfig config) {
        return peer(config.node());
      }
    };
  }

  /** Keeps every entry until all nodes have it, as a large catch-up log does. */
  void keepForAll() {
    keepsForAll = true;
  }

  boolean hasJoined(String node) {
    return peer(node).hasJoined();
  }

  private Peer peer(String node) {
    return peers.stream().filter(one -> one.member.node().equals(node)).findAny().orElseThrow();
  }

  /** Its process is gone. */
  void killed(String node) {
    Peer peer = peer(node);
    peer.part = null;
    peer.leads = false;
  }

  /**
   * A node that is down has lost its disk. The others remove it, and add it as a new one: for that,
   * they must have agreed on all that it has acknowledged.
   *
   * @return whether they could
   */
  boolean forget(String node) {
    Peer lost = peer(node);
    for (Peer one : peers) {
      boolean all =
          one.part != null
              && one.connected
              && peers.stream()
                  .allMatch(other -> other == lost || other.log.size() == one.log.size());
      if (one != lost && !(all && (one.committed == one.log.size() || !one.leads))) {
        return false;
      }
    }
    if (!hasLeader()) {
      return false;
    }
    lost.log.clear();
    lost.committed = 0;
    lost.purged = 0;
    lost.admitted = StoredRaft.Admitted.UNKNOWN;
    peers.forEach(other -> other.matches[peers.indexOf(lost)] = 0);
    return true;
  }

  /** A node sees the others, or not. */
  void connect(String node, boolean connected) {
    peer(node).connected = connected;
  }

  /** Connects all nodes, and loses no more requests: a copy of many files needs every answer. */
  void heal() {
    healed = true;
    peers.forEach(peer -> peer.connected = true);
  }

  /** Something happens between the nodes; false if there is nothing to do. */
  boolean step() {
    Peer from = peers.get(random.nextInt(peers.size()));
    Peer to = peers.get(random.nextInt(peers.size()));
    return from != to && from.leads && from.sees(to) && from.sendTo(to);
  }

  /** All that the leader has gets to those who see it. */
  boolean settle() {
    boolean any = false;
    for (Peer from : peers) {
      for (Peer to : peers) {
        any |= from != to && from.leads && from.sees(to) && from.sendTo(to);
      }
    }
    return any;
  }

  /** Somebody wants to lead; whether it does. */
  boolean elect() {
    return peers.get(random.nextInt(peers.size())).elect();
  }

  boolean hasLeader() {
    return peers.stream().anyMatch(peer -> peer.leads);
  }

  /** Whether all nodes are there, and have applied the same. */
  boolean isLevel() {
    return peers.stream()
        .allMatch(peer -> peer.part != null && peer.part.applied == peers.getFirst().log.size());
  }

  /** A node and what is on its disk. */
  private final class Peer implements StoredRaft {
    private final Member member;
    private final List<Member> members;
    private final List<Entry> log = new ArrayList<>();
    private final int[] matches;
    private long term;
    private int committed;
    private int purged;

    /** The length of the log when a copy was last ordered, or -1. */
    private int endAtCopy = -1;

    private Admitted admitted = Admitted.UNKNOWN;
    private boolean leads;
    private boolean connected = true;
    private @Nullable Participant part;

    Peer(Member member, List<Member> members) {
      this.member = member;
      this.members = members;
      matches = new int[members.size()];
    }

    @Override
    public boolean hasJoined() {
      return admitted != Admitted.UNKNOWN;
    }

    @Override
    public Optional<LogPosition> base() {
      return log.isEmpty()
          ? Optional.empty()
          : Optional.of(new LogPosition(purged == 0 ? 0 : log.get(purged - 1).term, purged));
    }

    @Override
    public boolean hasProposals() {
      return log.stream().skip(purged).anyMatch(entry -> entry.bytes != null);
    }

    @Override
    public Optional<ByteBuffer> proposal(LogPosition at) {
      return at.index() <= purged || at.index() > log.size()
          ? Optional.empty()
          : Optional.of(log.get((int) at.index() - 1))
              .filter(entry -> entry.term == at.term())
              .map(Entry::bytes);
    }

    @Override
    public Admitted admitted() {
      return admitted;
    }

    @Override
    public void admit(boolean hasRecords) {
      admitted = hasRecords ? Admitted.RECORDS : Admitted.EMPTY;
    }

    boolean sees(Peer other) {
      return part != null
          && other.part != null
          && (this == other || (connected && other.connected));
    }

    private long lastTerm() {
      return log.isEmpty() ? 0 : log.getLast().term;
    }

    private boolean isAsGoodAs(Peer other) {
      return lastTerm() > other.lastTerm()
          || (lastTerm() == other.lastTerm() && log.size() >= other.log.size());
    }

    boolean elect() {
      List<Peer> voters = peers.stream().filter(this::sees).filter(this::isAsGoodAs).toList();
      if (part == null || leads || 2 * voters.size() <= peers.size()) {
        return false;
      }
      long next = 1 + voters.stream().mapToLong(voter -> voter.term).max().orElseThrow();
      voters.forEach(voter -> voter.enter(next));
      SimulationTrace.say("%s leads in term %d", member.node(), next);
      leads = true;
      java.util.Arrays.fill(matches, 0);
      append(new Entry(next, null));
      return true;
    }

    private void enter(long newTerm) {
      if (newTerm > term) {
        term = newTerm;
        if (leads) {
          leads = false;
          SimulationTrace.say("%s does not lead any more", member.node());
          if (part != null) {
            part.deposed();
          }
        }
      }
    }

    private void append(Entry entry) {
      log.add(entry);
      matches[peers.indexOf(this)] = log.size();
    }

    /** Sends some entries; whether anything changed. */
    boolean sendTo(Peer other) {
      if (other.term > term) {
        enter(other.term);
        return true;
      }
      other.enter(term);
      if (other.part != null && other.part.copying) {
        return false;
      }
      int same = 0;
      int most = Math.min(log.size(), other.log.size());
      while (same < most && log.get(same).term == other.log.get(same).term) {
        same++;
      }
      if (same < purged) {
        return other.part != null && other.part.copy(this);
      }
      int more = log.size() == same ? 0 : 1 + random.nextInt(log.size() - same);
      if (more > 0 && other.log.size() > same) {
        if (other.committed > same) {
          throw new AssertionError(other.member + " would lose what is committed");
        }
        other.log.subList(same, other.log.size()).clear();
      }
      other.log.addAll(log.subList(same, same + more));
      int before = other.committed;
      matches[peers.indexOf(other)] = same + more;
      boolean news = commit();
      other.learn(Math.min(committed, same + more));
      return more > 0 || news || other.committed > before;
    }

    /** Makes the log continue after the last entry of a copied journal. */
    private void begin(LogPosition stored) {
      int index = (int) stored.index();
      Peer other =
          peers.stream()
              .filter(one -> one != this && one.committed >= index)
              .filter(one -> one.log.get(index - 1).term == stored.term())
              .findAny()
              .orElseThrow(() ->
                  new AssertionError(member + " has stored " + stored + ", which nobody knows"));
      adopt(other, index);
    }

    /** Has everything up to there, and needs no entry before. */
    private void adopt(Peer other, int index) {
      log.clear();
      log.addAll(other.log.subList(0, index));
      purged = index;
      committed = index;
    }

    private boolean commit() {
      int[] sorted = matches.clone();
      java.util.Arrays.sort(sorted);
      int most = sorted[(sorted.length - 1) / 2];
      if (most <= committed || log.get(most - 1).term != term) {
        return false;
      }
      learn(most);
      return true;
    }

    private void learn(int newCommitted) {
      if (newCommitted > committed) {
        committed = newCommitted;
        if (part != null) {
          part.monitor.wake();
        }
      }
    }
  }

  /** A node while its process lives and it takes part. */
  private final class Participant implements Replicator {
    private final Peer peer;
    private final NodeThreads threads;
    private final Monitor monitor;
    private int applied;
    private boolean closed;

    /** Whether an entry is being applied, and a copy made or wanted. */
    private boolean busy;

    private boolean copying;
    private @Nullable Applier applier;

    Participant(Peer peer, NodeThreads threads) {
      this.peer = peer;
      this.threads = threads;
      monitor = threads.monitor();
    }

    @Override
    public void start(LogPosition stored, Applier told) {
      if (random.nextInt(10) == 0) {
        throw new IllegalStateException("the port is taken");
      }
      applied = (int) stored.index();
      if (applied < peer.purged) {
        throw new AssertionError(
            peer.member + " has stored " + stored + ", and needs entries that it has purged");
      }
      if (applied > peer.log.size()
          || (applied > 0 && peer.log.get(applied - 1).term != stored.term())) {
        if (peer.endAtCopy != peer.log.size() && peer.log.size() > peer.purged) {
          throw new AssertionError(
              peer.member + " has stored " + stored + " ahead of its log, and would lose its vote");
        }
        peer.begin(stored);
      }
      peer.endAtCopy = -1;
      applier = told;
      peer.part = this;
      threads.start("apply", () -> apply(told));
    }

    /** Has the node copy that one's journal, unless it is at it. */
    boolean copy(Peer leader) {
      if (copying || applier == null) {
        return false;
      }
      copying = true;
      Applier told = applier;
      threads.start("copy", () -> copy(leader, told));
      return true;
    }

    private void copy(Peer leader, Applier told) {
      monitor.await(() -> busy ? Optional.empty() : Optional.of(true));
      peer.endAtCopy = peer.log.size();
      CompletableFuture<LogPosition> copied = told.farBehind(leader.member.node());
      var _ = copied.whenComplete((ignored, failure) -> monitor.change(() -> {}));
      monitor.await(() -> copied.isDone() || closed ? Optional.of(true) : Optional.empty());
      if (!closed && !copied.isCompletedExceptionally()) {
        int stored = (int) copied.join().index();
        SimulationTrace.say("%s has copied up to %d", peer.member.node(), stored);
        if (stored > 0) {
          peer.begin(copied.join());
        }
        applied = stored;
      }
      monitor.change(() -> copying = false);
    }

    private void apply(Applier told) {
      while (monitor.await(this::isNext)) {
        busy = true;
        Entry entry = peer.log.get(applied);
        applied++;
        if (entry.bytes != null) {
          told.committed(new LogPosition(entry.term, applied), entry.bytes.duplicate());
        } else if (peer.leads && peer.term == entry.term) {
          told.leading(entry.term);
        }
        monitor.change(() -> busy = false);
      }
    }

    private Optional<Boolean> isNext() {
      return closed || (!copying && applied < peer.committed)
          ? Optional.of(!closed)
          : Optional.empty();
    }

    void deposed() {
      if (applier != null) {
        applier.deposed();
      }
    }

    @Override
    public boolean propose(long term, ByteBuffer entry) {
      if (peer.part != this || !peer.leads || peer.term != term) {
        return false;
      }
      peer.append(new Entry(term, entry));
      return true;
    }

    @Override
    public void purge(LogPosition kept, long appliedByAll) {
      if (random.nextInt(50) == 0) {
        throw new IllegalStateException("the log is closed");
      }
      int slowest = peers.stream().mapToInt(one -> one.committed).min().orElseThrow();
      peer.purged =
          Math.max(
              peer.purged, Math.min((int) kept.index(), keepsForAll ? slowest : peer.committed));
    }

    @Override
    public Standing standing() {
      Optional<String> leader =
          peers.stream()
              .filter(one -> one.leads && one.term == peer.term)
              .map(one -> one.member.node())
              .findAny();
      Role role = peer.leads ? Role.LEADER : leader.isPresent() ? Role.FOLLOWER : Role.CANDIDATE;
      return new Standing(
          role,
          peer.term,
          leader,
          new LogPosition(peer.term, peer.committed),
          new LogPosition(peer.term, applied),
          peer.members);
    }

    @Override
    public CompletableFuture<Void> change(Change wanted) {
      for (Peer other : peers) {
        boolean named =
            !(wanted instanceof Change.MoveLeader(String to)) || to.isEmpty() || other == peer(to);
        if (other != peer && named && other.elect()) {
          return CompletableFuture.completedFuture(null);
        }
      }
      return CompletableFuture.failedFuture(new IllegalStateException("nobody can lead"));
    }

    @Override
    public CompletableFuture<ByteBuffer> ask(String node, ByteBuffer question) {
      Peer other = peer(node);
      Participant there = other.part;
      return there == null
              || there.applier == null
              || !peer.sees(other)
              || (random.nextInt(50) == 0 && !healed)
          ? CompletableFuture.failedFuture(new IllegalStateException("no answer"))
          : there.applier.asked(question);
    }

    @Override
    public void close() {
      if (peer.part == this) {
        peer.part = null;
        peer.leads = false;
      }
      monitor.change(() -> closed = true);
    }
  }
}
