package io.blipmq.journal.disk;

import io.blipmq.api.spi.Logger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A disk that waits while the process or the system has no file descriptor left. Thread-safe.
 *
 * <p>The journal writes and syncs through it. Failing instead would need a restart, because a
 * rollback opens files too. A call that got no descriptor has done nothing, so it can be repeated,
 * unlike a failed sync. Meanwhile, the journal behaves as on a slow disk.
 */
public final class PatientDisk implements Disk {
  private static final Logger LOG = Logger.of(PatientDisk.class);
  private static final long PAUSE_NANOS = 20_000_000;

  private final Disk disk;
  private volatile boolean patient = true;

  public PatientDisk(Disk disk) {
    this.disk = disk;
  }

  /** Makes calls fail instead of waiting, so that the journal can close. */
  public void stopWaiting() {
    patient = false;
  }

  private interface Call<T> {
    T run() throws IOException;
  }

  private <T> T patiently(Call<T> call) throws IOException {
    for (boolean first = true; ; first = false) {
      try {
        return call.run();
      } catch (FileSystemException e) {
        if (!patient || !lacksDescriptors(e)) {
          throw e;
        }
        if (first) {
          LOG.warn(
              "event=journal_out_of_descriptors folder={} advice=\"{}\"",
              disk.place(),
              "the journal waits for a file descriptor; raise the limit on open files, or lower"
                  + " server.max_connections");
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  /**
   * Recognizes EMFILE and ENFILE. Java offers only the system's message, which may be translated,
   * so this also checks whether an unrelated file fails with the same message.
   */
  private static boolean lacksDescriptors(FileSystemException failure) {
    String reason = String.valueOf(failure.getReason());
    if (reason.startsWith("Too many open files")) {
      return true;
    }
    try {
      FileChannel.open(Path.of("/dev/null")).close();
      return false;
    } catch (IOException e) {
      return e instanceof FileSystemException other && reason.equals(other.getReason());
    }
  }

  @Override
  public List<String> names() throws IOException {
    return patiently(disk::names);
  }

  @Override
  public SegmentFile open(String name) throws IOException {
    return patiently(() -> disk.open(name));
  }

  @Override
  public SegmentFile create(String name) throws IOException {
    return patiently(() -> disk.create(name));
  }

  @Override
  public void syncFolder() throws IOException {
    patiently(() -> {
      disk.syncFolder();
      return true;
    });
  }

  @Override
  public void delete(String name) throws IOException {
    disk.delete(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public boolean holds(String name) throws IOException {
    return disk.holds(name);
  }

  @Override
  public String place() {
    return disk.place();
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }
}
