package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Replaces this node's closed journal with another node's. One thread.
 *
 * <p>Every new node copies, even if the leader still has all entries, because a founder's journal
 * may be older than the Raft log.
 */
final class JournalCopy implements ClusterNode.Receiver {
  private final Path folder;

  JournalCopy(Path folder) {
    this.folder = folder;
  }

  /**
   * Opens a node's journal. After an interrupted first copy it opens an empty one, because the node
   * must start its replicator before it can resume copying.
   *
   * @param agreed the folder of the Raft log; a node without it has never copied
   */
  static Journal open(JournalConfig config, Path agreed) {
    if (IncomingJournal.isIncomplete(config.folder()) && Files.exists(agreed)) {
      try (IncomingJournal incoming = IncomingJournal.open(config.folder())) {
        incoming.postpone();
        incoming.forgetSums();
      } catch (IOException e) {
        throw new BlipException.StorageFailed("can't open " + config.folder() + ": " + e);
      }
    }
    return Journal.open(config);
  }

  /** {@inheritDoc} Resumes where an earlier attempt stopped. */
  @Override
  public void receive(LogSnapshot source, LongConsumer copied) {
    try (IncomingJournal incoming = IncomingJournal.open(folder)) {
      Map<String, String> sums = new TreeMap<>();
      for (StoredFile file : source.files()) {
        String sum = HexFormat.of().formatHex(source.sha256(file));
        sums.put(file.name(), sum);
        if (!isThere(incoming.current(file.name()), file, sum)) {
          receive(source, file, incoming.incoming(file.name()), copied);
          check(incoming.incoming(file.name()), file, sum);
        }
      }
      incoming.complete(sums);
      incoming.forgetSums();
      incoming.deleteReplaced();
    } catch (IOException e) {
      throw new BlipException.StorageFailed("can't copy a journal to " + folder + ": " + e);
    }
  }

  /**
   * {@inheritDoc} Leaves the marker {@value ClusterConfig#LOST}, so that the node rejoins instead
   * of founding a new cluster.
   */
  @Override
  public void setAside(Path agreed) {
    try {
      Files.createDirectories(agreed);
      Files.writeString(agreed.resolve(ClusterConfig.LOST), "");
      Path aside = Files.createTempDirectory(folder, "damaged-");
      for (Path file : filesIn(folder)) {
        if (IncomingJournal.isName(String.valueOf(file.getFileName()))) {
          Files.move(file, aside.resolve(file.getFileName()));
        }
      }
      try (Stream<Path> below = Files.walk(agreed)) {
        for (Path path : below.sorted(Comparator.reverseOrder()).toList()) {
          if (!path.equals(agreed) && !path.endsWith(ClusterConfig.LOST)) {
            Files.delete(path);
          }
        }
      }
    } catch (IOException e) {
      throw new BlipException.StorageFailed("can't set aside the journal in " + folder + ": " + e);
    }
  }

  private static List<Path> filesIn(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    }
  }

  private static boolean isThere(Path path, StoredFile file, String sum) throws IOException {
    return Files.exists(path)
        && Files.size(path) == file.bytes()
        && IncomingJournal.sha256(path).equals(sum);
  }

  private static void receive(LogSnapshot source, StoredFile file, Path path, LongConsumer copied)
      throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(SnapshotServer.PIECE_BYTES);
    try (FileChannel channel =
        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      long at = Math.min(channel.size(), file.bytes());
      channel.truncate(at);
      while (at < file.bytes()) {
        source.read(file, at, piece.clear());
        piece.flip();
        copied.accept(piece.remaining());
        while (piece.hasRemaining()) {
          at += channel.write(piece, at);
        }
      }
    }
  }

  private static void check(Path path, StoredFile file, String sum) throws IOException {
    if (!IncomingJournal.sha256(path).equals(sum)) {
      Files.delete(path);
      throw new IOException("the checksum of " + file.name() + " does not match the source node's");
    }
  }
}
