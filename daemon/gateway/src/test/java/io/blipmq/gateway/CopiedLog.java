package io.blipmq.gateway;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogSnapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/** A log with one large file, which can be copied. */
final class CopiedLog extends ScriptedLog {
  static final LogSnapshot.StoredFile FILE = new LogSnapshot.StoredFile("1.wal", 20_000_000);

  final byte[] content = new byte[(int) FILE.bytes()];
  final List<LogSnapshot> taken = new ArrayList<>();

  /** How much has been read. */
  final AtomicLong read = new AtomicLong();

  CopiedLog() {
    new Random(1).nextBytes(content);
  }

  @Override
  public LogSnapshot snapshot() {
    var snapshot = new Snapshot();
    taken.add(snapshot);
    return snapshot;
  }

  private final class Snapshot implements LogSnapshot {
    private volatile boolean closed;

    @Override
    public List<StoredFile> files() {
      return List.of(FILE);
    }

    @Override
    public byte[] sha256(StoredFile file) {
      return new byte[] {1, 2, 3};
    }

    @Override
    public void read(StoredFile file, long position, ByteBuffer target) {
      if (closed) {
        throw new BlipException.Closed("closed");
      }
      read.addAndGet(target.remaining());
      target.put(content, (int) position, target.remaining());
    }

    @Override
    public boolean isOpen() {
      return !closed;
    }

    @Override
    public void close() {
      closed = true;
    }
  }
}
