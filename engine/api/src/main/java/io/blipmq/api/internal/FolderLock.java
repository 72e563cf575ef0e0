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
 * Locks a folder against other processes, and against other journals of this process. It holds a
 * file lock on {@value #NAME}, which the operating system releases when the process ends. That file
 * contains the holder's process id. A second lock, on a hidden file, still protects the folder if
 * someone deletes the first file.
 */
public final class FolderLock implements AutoCloseable {
  public static final String NAME = "journal.lock";
  public static final String HIDDEN_NAME = ".journal.lock";

  /** The maximum length of a process id. */
  private static final int PID_BYTES = 32;

  // The folders that this process has locked. It is static because a file lock belongs to the
  // process, and is released as soon as the process closes any channel on that file. So a second
  // journal in this process must not even open the file.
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
        PrivateFiles.open(
            folder.resolve(name),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    channels.add(channel);
    // Lock a byte after the process id, because Windows lets no other process read a locked range.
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
