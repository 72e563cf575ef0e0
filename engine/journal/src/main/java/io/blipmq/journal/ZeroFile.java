package io.blipmq.journal;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A file of zeros, whose only purpose is to occupy disk space. Not thread-safe. */
final class ZeroFile {
  static final int STEP_BYTES = 64 << 10;

  private static final long UNKNOWN = -1;

  private final Disk disk;
  private final String name;
  private long bytes = UNKNOWN;

  ZeroFile(Disk disk, String name) {
    this.disk = disk;
    this.name = name;
  }

  /** Returns the file's size; 0 if it does not exist. */
  long bytes() throws IOException {
    if (bytes == UNKNOWN) {
      bytes = disk.holds(name) ? size() : 0;
    }
    return bytes;
  }

  private long size() throws IOException {
    try (SegmentFile file = disk.open(name)) {
      return file.size();
    }
  }

  /** Creates, grows or shrinks the file. A size of 0 deletes it. */
  void resize(long wanted) throws IOException {
    long before = bytes();
    if (wanted == before) {
      return;
    }
    bytes = UNKNOWN;
    if (wanted == 0) {
      disk.delete(name);
    } else {
      try (SegmentFile file = before == 0 ? disk.create(name) : disk.open(name)) {
        if (wanted < before) {
          file.truncate(wanted);
        }
        for (long at = before; at < wanted; at += STEP_BYTES) {
          file.write(ByteBuffer.allocate((int) Math.min(STEP_BYTES, wanted - at)), at);
        }
      }
    }
    bytes = wanted;
  }
}
