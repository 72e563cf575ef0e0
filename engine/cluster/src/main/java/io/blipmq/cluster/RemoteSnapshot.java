package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogSnapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A snapshot of another node's journal. One thread, which blocks for each answer. */
final class RemoteSnapshot implements LogSnapshot {
  private final Function<Question, ByteBuffer> node;
  private final long number;
  private final List<StoredFile> files;
  private boolean open = true;

  private RemoteSnapshot(Function<Question, ByteBuffer> node, long number, List<StoredFile> files) {
    this.node = node;
    this.number = number;
    this.files = files;
  }

  /**
   * Asks a node to take a snapshot.
   *
   * @param node sends it a question, and throws a {@link BlipException} if it does not answer
   */
  static RemoteSnapshot take(Function<Question, ByteBuffer> node) {
    ByteBuffer answer = node.apply(new Question.Begin());
    long number = answer.getLong();
    List<StoredFile> files = new ArrayList<>();
    while (answer.hasRemaining()) {
      long bytes = answer.getLong();
      byte[] name = new byte[answer.getInt()];
      answer.get(name);
      files.add(new StoredFile(new String(name, UTF_8), bytes));
    }
    return new RemoteSnapshot(node, number, List.copyOf(files));
  }

  @Override
  public List<StoredFile> files() {
    return files;
  }

  @Override
  public byte[] sha256(StoredFile file) {
    ByteBuffer answer = node.apply(new Question.Digest(number, files.indexOf(file)));
    byte[] digest = new byte[answer.remaining()];
    answer.get(digest);
    return digest;
  }

  @Override
  public void read(StoredFile file, long position, ByteBuffer target) {
    long at = position;
    while (target.hasRemaining() && at < file.bytes()) {
      ByteBuffer piece = node.apply(new Question.Read(number, files.indexOf(file), at));
      if (!piece.hasRemaining()) {
        throw new BlipException.StorageFailed(file + " has no data at position " + at);
      }
      piece.limit(piece.position() + Math.min(piece.remaining(), target.remaining()));
      at += piece.remaining();
      target.put(piece);
    }
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public void close() {
    if (open) {
      open = false;
      try {
        var _ = node.apply(new Question.End(number));
      } catch (BlipException e) {
        // The other node expires a snapshot that nobody reads.
      }
    }
  }
}
