package io.blipmq.journal.disk;

import io.blipmq.api.internal.Supervisor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Loads files into the page cache while the caller decodes earlier ones, so that disk reads and
 * decoding overlap. It is only a hint, and ignores errors. Each file gets its own short-lived
 * thread.
 */
final class ReadAhead {
  private static final int STEP_BYTES = 256 << 10;

  private ReadAhead() {}

  static void start(Path file) {
    Supervisor.startPlatformTask("blipmq-journal-ahead", () -> read(file));
  }

  private static void read(Path file) {
    ByteBuffer buffer = ByteBuffer.allocate(STEP_BYTES);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      while (channel.read(buffer.clear()) > 0) {
        // The bytes are not needed; reading them fills the cache.
      }
    } catch (IOException e) {
      // The real reader will meet the same error and report it.
    }
  }
}
