package io.blipmq.core.port;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * A log as it was at one moment, which can be copied while the log continues. A broker can start
 * from its files in an empty folder. For threads that may wait for a disk.
 *
 * <p>Its files stay on disk until it is closed, nobody has read it for some minutes, or the log
 * needs the space. After that, reading fails with {@link io.blipmq.api.BlipException.Closed}.
 */
public interface LogSnapshot extends AutoCloseable {
  /** A file, with the length that it had at the snapshot. */
  record StoredFile(String name, long bytes) {}

  List<StoredFile> files();

  /** The SHA-256 of a file; the first time, this reads the whole file. */
  byte[] sha256(StoredFile file);

  /** Fills the buffer from a position in a file, up to the file's end. */
  void read(StoredFile file, long position, ByteBuffer target);

  /** Whether it can still be read. */
  boolean isOpen();

  /** Releases its files. Idempotent. */
  @Override
  void close();
}
