package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.api.internal.RecordCheck;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongConsumer;

/**
 * Replaces this node's closed journal with another node's. One thread.
 *
 * <p>Every new node copies, even if the leader still has all entries, because a founder's journal
 * may be older than the Raft log.
 */
final class JournalCopy implements JournalReceiver {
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
  public boolean receive(LogSnapshot source, Terms terms, LongConsumer copied) {
    try (IncomingJournal incoming = IncomingJournal.open(folder)) {
      Map<String, String> sums = new TreeMap<>();
      for (StoredFile file : source.files()) {
        String sum = HexFormat.of().formatHex(source.sha256(file));
        sums.put(file.name(), sum);
        Path arriving = incoming.incoming(file.name());
        Path path = incoming.current(file.name());
        if (isThere(path, file, sum)) {
          // What an earlier attempt left under this name would replace the right file.
          Files.deleteIfExists(arriving);
        } else {
          path = arriving;
          fetch(source, file, path, sum, copied);
        }
        if (!terms.acceptsDamage() && isDamaged(path)) {
          return false;
        }
      }
      // An interrupted switch may have left files that were to be kept.
      setAside(incoming.replaced());
      incoming.complete(sums);
      incoming.forgetSums();
      if (terms.keepsOld()) {
        setAside(incoming.replaced());
      } else {
        incoming.deleteReplaced();
      }
      return true;
    } catch (IOException e) {
      throw new BlipException.StorageFailed("can't copy a journal to " + folder + ": " + e);
    }
  }

  private void setAside(Path replaced) throws IOException {
    if (Files.exists(replaced)) {
      Files.move(replaced, folder.resolve("damaged-" + UUID.randomUUID()));
    }
  }

  private static boolean isDamaged(Path path) throws IOException {
    return SegmentDescriptor.firstId(String.valueOf(path.getFileName())).isPresent()
        && RecordCheck.of(path).isDamaged();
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
        PrivateFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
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

  private static void fetch(
      LogSnapshot source, StoredFile file, Path path, String sum, LongConsumer copied)
      throws IOException {
    if (Files.exists(path)) {
      receive(source, file, path, copied);
      if (isThere(path, file, sum)) {
        return;
      }
      // Its beginning came from another node, or from before a compaction.
      Files.delete(path);
    }
    receive(source, file, path, copied);
    if (!isThere(path, file, sum)) {
      Files.delete(path);
      throw new IOException("the checksum of " + file.name() + " does not match the source node's");
    }
  }
}
