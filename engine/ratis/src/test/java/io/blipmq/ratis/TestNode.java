package io.blipmq.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.cluster.Applier;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterConfig.Tls;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.Replicator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/** A node whose journal is a list of texts. */
final class TestNode implements Applier, AutoCloseable {
  /** What it has applied and kept. */
  final List<String> journal = new CopyOnWriteArrayList<>();

  /** The term in which it leads, or 0. */
  volatile long leads;

  /** How many entries there were when it was told to lead. */
  volatile int before;

  /** Whether it had to copy another node's journal. */
  volatile boolean copied;

  /** It applies nothing until this is done. */
  volatile CompletableFuture<?> stuck = CompletableFuture.completedFuture(null);

  /** Copies the journal of that leader. */
  volatile Function<String, CompletableFuture<LogPosition>> copy = this::copyFrom;

  volatile LogPosition stored = LogPosition.NONE;
  Replicator replicator;
  private final ClusterConfig config;

  TestNode(String name, List<Member> members, Path folder, Optional<Tls> tls) {
    this(
        new ClusterConfig(
            name, members, "", folder.resolve(name), Duration.ofMillis(300), 0, 0, tls));
  }

  TestNode(ClusterConfig config) {
    this.config = config;
    replicator = RatisReplicator.open(config);
  }

  String name() {
    return config.node();
  }

  void start() {
    replicator.start(stored, this);
  }

  void restart() {
    replicator.close();
    replicator = RatisReplicator.open(config);
    start();
  }

  /** Loses the disk, and with it the process. */
  void wipe() throws IOException {
    replicator.close();
    try (Stream<Path> files = Files.walk(config.folder())) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    journal.clear();
    stored = LogPosition.NONE;
  }

  boolean propose(String entry) {
    return replicator.propose(leads, UTF_8.encode(entry));
  }

  @Override
  public void committed(LogPosition at, ByteBuffer entry) {
    stuck.join();
    stored = at;
    journal.add(UTF_8.decode(entry).toString());
  }

  @Override
  public void leading(long term) {
    before = journal.size();
    leads = term;
  }

  @Override
  public void deposed() {
    leads = 0;
  }

  @Override
  public boolean mayJoinAnotherCluster() {
    return journal.isEmpty();
  }

  @Override
  public CompletableFuture<LogPosition> farBehind(String leader) {
    return copy.apply(leader);
  }

  /** The whole journal of the leader is one answer. */
  private CompletableFuture<LogPosition> copyFrom(String leader) {
    return replicator
        .ask(leader, UTF_8.encode("journal"))
        .thenApply(answer -> {
          List<String> lines = UTF_8.decode(answer).toString().lines().toList();
          copied = true;
          journal.clear();
          journal.addAll(lines.subList(2, lines.size()));
          stored = new LogPosition(Long.parseLong(lines.get(0)), Long.parseLong(lines.get(1)));
          return stored;
        });
  }

  @Override
  public CompletableFuture<ByteBuffer> asked(ByteBuffer question) {
    LogPosition at = stored;
    return CompletableFuture.completedFuture(
        UTF_8.encode(at.term() + "\n" + at.index() + "\n" + String.join("\n", journal)));
  }

  @Override
  public void close() {
    stuck.complete(null);
    replicator.close();
  }
}
