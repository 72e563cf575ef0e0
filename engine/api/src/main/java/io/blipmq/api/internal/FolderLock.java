package io.blipmq.api.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps every other process, and every other journal of this process, out of a folder: a system
 * lock on {@value #NAME}, which ends with the process however that ends, and in which the holder's
 * process id can be read. A second lock, on a hidden file, is there for people who delete the first
 * one because it was in their way.
 */
public final class FolderLock implements AutoCloseable {
  public static final String NAME = "journal.lock";
  public static final String HIDDEN_NAME = ".journal.lock";

  /** The most bytes of a process id. */
  private static final int PID_BYTES = 32;

  // Static and mutable because what it guards is: the system's lock belongs to the process, and is
  // gone as soon as the process closes any channel on the file. So a second journal of this process
  // must not even open it.
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path folder;
  private final List<FileChannel> channels = new ArrayList<>();

  private FolderLock(Path folder) {
    this.folder = folder;
  }

  public static FolderLock take(Path place) throws IOException {
    Path folder = place.toRealPath();
    if (!HELD.add(folder)) {
      throw new IOException(
          "the journal " + place + " is already open in this process; close it there first");
    }
    var taken = new FolderLock(folder);
    try {
      taken.lock(place, NAME);
      taken.lock(place, HIDDEN_NAME);
      return taken;
    } catch (IOException | RuntimeException e) {
      try {
        taken.close();
      } catch (IOException second) {
        e.addSuppressed(second);
      }
      throw e;
    }
  }

  private void lock(Path place, String name) throws IOException {
    FileChannel channel =
        FileChannel.open(
            folder.resolve(name),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    channels.add(channel);
    // Behind the process id: on Windows, nobody else can read what is locked.
    if (channel.tryLock(PID_BYTES, 1, false) == null) {
      throw new IOException(
          "the journal "
              + place
              + " is in use by "
              + holder(channel)
              + "; stop it, or configure another wal_path");
    }
    channel.truncate(0);
    channel.write(
        ByteBuffer.wrap(
            (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII)));
  }

  private static String holder(FileChannel channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(PID_BYTES);
    channel.read(bytes, 0);
    String pid = new String(bytes.array(), 0, bytes.position(), StandardCharsets.US_ASCII).strip();
    return pid.isEmpty() ? "another process" : "process " + pid;
  }

  @Override
  public void close() throws IOException {
    try {
      for (FileChannel channel : channels) {
        channel.close();
      }
    } finally {
      HELD.remove(folder);
    }
  }
}
