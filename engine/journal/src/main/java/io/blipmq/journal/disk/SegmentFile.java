package io.blipmq.journal.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/** One open file of a {@link Disk}. One thread writes; another may sync at the same time. */
public interface SegmentFile extends AutoCloseable {
  /** Returns the file's size in bytes. */
  long size() throws IOException;

  /** Reads at a position; returns the number of bytes read, or −1 at the end of the file. */
  int read(ByteBuffer target, long position) throws IOException;

  /**
   * Writes the buffer's remaining bytes at a position, in as few system calls as possible. After a
   * failure, any part of them may have been written.
   *
   * @throws DiskFullException if there is no space
   */
  void write(ByteBuffer source, long position) throws IOException;

  /** Makes the written data and the file's size durable. */
  void sync() throws IOException;

  void truncate(long size) throws IOException;

  @Override
  void close() throws IOException;
}
