package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Serves snapshots of this node's journal to other nodes. Any thread that may block on the disk.
 */
final class SnapshotServer {
  static final int PIECE_BYTES = 4 << 20;

  /** The journal that is served. */
  interface Source {
    LogSnapshot snapshot();

    /**
     * Checks the records of a file.
     *
     * @throws BlipException if the journal must not be handed on
     */
    void prove(StoredFile file);
  }

  private final Source journal;
  private final AtomicLong last;
  private final Map<Long, LogSnapshot> open = new ConcurrentHashMap<>();

  /**
   * Creates a server without snapshots.
   *
   * @param first the base for snapshot numbers, which must not repeat those of a recent run
   */
  SnapshotServer(Source journal, long first) {
    this.journal = journal;
    last = new AtomicLong(first);
  }

  /** Takes a snapshot; returns its number and the list of its files. */
  ByteBuffer begin() {
    LogSnapshot snapshot = journal.snapshot();
    long number = last.incrementAndGet();
    open.put(number, snapshot);
    List<StoredFile> files = snapshot.files();
    int size = Long.BYTES;
    for (StoredFile file : files) {
      size += Long.BYTES + Integer.BYTES + file.name().length();
    }
    ByteBuffer answer = ByteBuffer.allocate(size).putLong(number);
    for (StoredFile file : files) {
      byte[] name = file.name().getBytes(UTF_8);
      answer.putLong(file.bytes()).putInt(name.length).put(name);
    }
    return answer.flip();
  }

  ByteBuffer read(Question.Read question) {
    LogSnapshot snapshot = snapshot(question.snapshot());
    StoredFile file = snapshot.files().get(question.file());
    long left = Math.max(0, file.bytes() - question.position());
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE_BYTES, left));
    snapshot.read(file, question.position(), piece);
    return piece.flip();
  }

  ByteBuffer digest(Question.Digest question) {
    LogSnapshot snapshot = snapshot(question.snapshot());
    StoredFile file = snapshot.files().get(question.file());
    // A node asks for each file's digest before it takes the file.
    journal.prove(file);
    return ByteBuffer.wrap(snapshot.sha256(file));
  }

  ByteBuffer end(Question.End question) {
    Optional.ofNullable(open.remove(question.snapshot())).ifPresent(LogSnapshot::close);
    return ByteBuffer.allocate(0);
  }

  private LogSnapshot snapshot(long number) {
    LogSnapshot found = open.get(number);
    if (found == null) {
      throw new BlipException.Closed(
          "there is no copy " + number + " of the journal; start a new copy");
    }
    return found;
  }

  /** Returns whether a snapshot is open. Its reader will need the later Raft entries. */
  boolean isBusy() {
    open.values().removeIf(snapshot -> !snapshot.isOpen());
    return !open.isEmpty();
  }
}
