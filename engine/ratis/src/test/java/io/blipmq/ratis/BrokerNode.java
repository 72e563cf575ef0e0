package io.blipmq.ratis;

import static io.blipmq.ratis.Nodes.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.internal.RecordCheck;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterNode;
import io.blipmq.cluster.Member;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.testkit.Configs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node with its broker, but without connections. */
final class BrokerNode implements AutoCloseable {
  private final ClusterConfig config;
  private final Path folder;
  private JournalConfig wal;
  private volatile @Nullable Broker broker;
  private volatile @Nullable Journal journal;
  private @Nullable ClusterNode node;

  BrokerNode(Member member, List<Member> members, Path folder) {
    this.folder = folder;
    wal = JournalConfig.of(folder.resolve("wal"), new FsyncPolicy.None());
    config =
        ClusterConfig.of(
            member.node(), members, member.node() + ":7878", folder.resolve("cluster"));
  }

  void start() {

    node = ClusterNode.start(config, wal, this::begin);
  }

  /** Makes checkpoints come early, so that a start does not replay the first segment. */
  void useSmallJournal() {
    wal = wal.withSegmentBytes(32 << 10).withMaxBytes(1 << 20).withHistoryPercent(100);
  }

  void awaitCheckpoint() {
    await()
        .until(() -> {
          broker().orElseThrow().runTimers();
          return !Optional.ofNullable(journal).orElseThrow().stats().checkpointDue();
        });
  }

  /** Has a single broker with the same journal meanwhile. */
  void runAlone(Runnable meanwhile) {
    Journal alone = Journal.open(wal);
    ClusterNode.Life life = begin(alone, alone);
    meanwhile.run();
    life.close();
  }

  private ClusterNode.Life begin(MessageLog log, Journal local) {
    journal = local;
    // Older ones are read from the journal.
    BrokerConfig brokerConfig =
        Configs.with(BrokerConfig.defaults(256 << 20), "historyMessages", 100);
    Broker opened = Broker.open(brokerConfig, Optional.of(log), Environment.system());
    broker = opened;
    return new ClusterNode.Life() {
      @Override
      public void abandon() {
        broker = null;
        opened.abandon();
      }

      @Override
      public void close() {
        broker = null;
        opened.close();
      }
    };
  }

  /** That of the node, while it leads. */
  Optional<Broker> broker() {
    return Optional.ofNullable(broker);
  }

  ClusterNode node() {
    return Optional.ofNullable(node).orElseThrow();
  }

  String name() {
    return config.node();
  }

  /** Whether it has applied as much as the leader has. */
  boolean isCaughtUp(BrokerNode leader) {
    return node().standing().applied().index() >= leader.node().standing().applied().index();
  }

  /** Loses the disk. */
  void wipe() throws IOException {
    delete(folder);
  }

  /** Leaves what a node has that ends during its first copy of a journal. */
  void interruptCopy() throws IOException {
    Files.createDirectories(config.folder());
    try (IncomingJournal incoming = IncomingJournal.open(folder.resolve("wal"))) {
      Files.createFile(incoming.incoming(firstSegment().toFile().getName()));
    }
  }

  /** Has the journal, and nothing that says how far the cluster has come. */
  void forgetCluster() throws IOException {
    delete(config.folder());
  }

  /** The same, but it still knows which cluster the journal is from. */
  void loseRaftLog() throws IOException {
    try (Stream<Path> files = Files.list(config.folder())) {
      delete(files.filter(Files::isDirectory).findAny().orElseThrow());
    }
  }

  private static void delete(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private Path firstSegment() {
    return folder.resolve("wal").resolve("%020d.wal".formatted(1));
  }

  boolean hasJournal() {
    return Files.exists(firstSegment());
  }

  /** Some bytes in the middle of the journal are others. */
  void damage() throws IOException {
    try (FileChannel channel = FileChannel.open(firstSegment(), StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap("damaged".getBytes(UTF_8)), 5_000);
    }
  }

  /** Returns whether the journal has the bytes of {@link #damage}. */
  boolean hasDamage() throws IOException {
    return RecordCheck.of(firstSegment()).isDamaged();
  }

  /** Returns how many folders with replaced files there are. */
  long foldersSetAside() throws IOException {
    try (Stream<Path> files = Files.list(folder.resolve("wal"))) {
      return files
          .filter(Files::isDirectory)
          .filter(file -> file.toFile().getName().startsWith("damaged-"))
          .count();
    }
  }

  /** Returns the identity that a backup of this node gets. */
  long identity() {
    try (LogSnapshot snapshot = Optional.ofNullable(journal).orElseThrow().snapshot()) {
      return JournalMarker.IDENTITY
          .find(snapshot.files().stream().map(LogSnapshot.StoredFile::name).toList())
          .orElseThrow();
    }
  }

  /** Keeps only the Raft state. */
  void loseJournal() throws IOException {
    delete(folder.resolve("wal"));
  }

  /** Zeroes the journal from a position to its end. */
  void zeroFrom(int position) throws IOException {
    try (FileChannel channel = FileChannel.open(firstSegment(), StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate((int) channel.size() - position), position);
    }
  }

  /** Reads the first topic without the engine, as a compaction does. */
  void readJournal() {
    Optional.ofNullable(journal)
        .orElseThrow()
        .read(
            new ReadRequest(1, 0, 0, Long.MAX_VALUE, 0, 1 << 20),
            new MessageLog.PageListener() {
              @Override
              public void read(LogPage page) {}

              @Override
              public void failed(BlipException reason) {}
            });
  }

  /** The file of the cluster's log that was written last. */
  Path openLogFile() throws IOException {
    try (Stream<Path> files = Files.walk(config.folder())) {
      return files.filter(file -> file.toString().contains("inprogress")).findAny().orElseThrow();
    }
  }

  /** Publishes numbers, and waits until all are confirmed. */
  void publish(String topic, int from, int to) {
    List<CompletableFuture<Confirmation>> answers = new ArrayList<>();
    for (int i = from; i < to; i++) {
      var answer = new CompletableFuture<Confirmation>();
      answers.add(answer);
      broker()
          .orElseThrow()
          .topic(topic)
          .publish(
              Publication.of(List.of(Message.of(Integer.toString(i)))),
              new PublishListener() {
                @Override
                public void confirmed(int partition, long first, int count, Durability worth) {
                  answer.complete(new Confirmation(partition, first, count, worth));
                }

                @Override
                public void refused(ErrorCode code, String message) {
                  answer.completeExceptionally(new IllegalStateException(message));
                }
              });
    }
    answers.forEach(CompletableFuture::join);
  }

  /** Asks for messages from the earliest on, and does not wait for them. */
  ConsumerState beginToRead(String topic, int count) {
    ConsumerState consumer =
        broker()
            .orElseThrow()
            .subscribe(
                topic,
                SubscribeOptions.unnamed()
                    .withQos(QoS.AT_MOST_ONCE)
                    .from(new StartPosition.Earliest()),
                () -> {});
    consumer.addCredit(count, 0);
    return consumer;
  }

  /** Reads so many messages from the earliest on. */
  List<String> read(String topic, int count) {
    List<String> texts = new ArrayList<>();
    ConsumerState consumer = beginToRead(topic, count);
    await()
        .until(() -> {
          consumer.poll(
              (cursor, offset, attempt, qos, message) -> texts.add(message.text()), count);
          return texts.size() >= count;
        });
    return texts;
  }

  @Override
  public void close() {
    if (node != null) {
      node.close();
    }
  }
}
