package io.blipmq.journal.disk;

import io.blipmq.api.internal.FolderLock;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.JournalFiles;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.api.spi.Logger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** A folder of the real disk, locked against other processes while it is open. */
public final class FileDisk implements Disk {
  private static final Logger LOG = Logger.of(FileDisk.class);

  private final AtomicBoolean warned = new AtomicBoolean();
  private final Path folder;
  private final FolderLock lock;

  private FileDisk(Path folder, FolderLock lock) {
    this.folder = folder;
    this.lock = lock;
  }

  /**
   * Creates the folder if necessary, and locks it.
   *
   * @throws IOException with a message for the operator, if that is not possible
   */
  public static FileDisk open(Path folder) throws IOException {
    if (Files.exists(folder) && !Files.isDirectory(folder)) {
      throw new IOException(
          folder
              + " is a file, and the journal needs a folder of that name; move the file away, or"
              + " configure another wal_path");
    }
    IncomingJournal.refuseIncomplete(folder);
    boolean made = !Files.exists(folder);
    PrivateFiles.createFolder(folder);
    PrivateFiles.exposure(folder)
        .ifPresent(advice -> LOG.warn("event=journal_readable folder={} {}", folder, advice));
    Path parent = folder.toAbsolutePath().getParent();
    if (made && parent != null) {
      JournalFiles.syncFolder(parent);
    }
    FolderLock lock = FolderLock.take(folder);
    try {
      JournalFiles.renameLocalDigits(folder);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
    return new FileDisk(folder, lock);
  }

  @Override
  public List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }

  @Override
  public SegmentFile open(String name) throws IOException {
    return new ChannelFile(
        FileChannel.open(folder.resolve(name), StandardOpenOption.READ, StandardOpenOption.WRITE),
        folder);
  }

  @Override
  public void willRead(String name) {
    ReadAhead.start(folder.resolve(name));
  }

  @Override
  public SegmentFile create(String name) throws IOException {
    try {
      return new ChannelFile(
          PrivateFiles.open(
              folder.resolve(name),
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE),
          folder);
    } catch (IOException e) {
      throw ChannelFile.told(e, folder, 0);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    JournalFiles.delete(folder.resolve(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    JournalFiles.move(folder.resolve(from), folder.resolve(to));
  }

  @Override
  public boolean holds(String name) {
    return Files.exists(folder.resolve(name));
  }

  @Override
  public long freeBytes() throws IOException {
    return JournalFiles.space(folder).freeBytes();
  }

  @Override
  public void syncFolder() throws IOException {
    JournalFiles.syncFolder(folder, this::warnOnce);
  }

  private void warnOnce() {
    if (!warned.getAndSet(true)) {
      LOG.warn(
          "event=journal_folder_sync_unsupported folder={} advice=\"{}\"",
          folder,
          "a power cut may lose confirmed messages; move the journal to a local disk");
    }
  }

  @Override
  public String place() {
    return folder.toString();
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
