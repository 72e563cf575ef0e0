package io.blipmq.journal.disk;

import io.blipmq.api.internal.JournalFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A read-only view of a folder on the real disk. It takes no lock. */
public final class ReadOnlyDisk implements Disk {
  private final Path folder;

  /** Files whose names have non-ASCII digits, by their correct names. */
  private final Map<String, Path> misnamed;

  private ReadOnlyDisk(Path folder, Map<String, Path> misnamed) {
    this.folder = folder;
    this.misnamed = misnamed;
  }

  public static ReadOnlyDisk open(Path folder) throws IOException {
    return new ReadOnlyDisk(folder, JournalFiles.withLocalDigits(folder));
  }

  @Override
  public List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      var others = Set.copyOf(misnamed.values());
      Stream<String> names =
          files
              .filter(file -> !others.contains(file))
              .map(file -> String.valueOf(file.getFileName()));
      return Stream.concat(names, misnamed.keySet().stream()).toList();
    }
  }

  @Override
  public SegmentFile open(String name) throws IOException {
    Path file = misnamed.getOrDefault(name, folder.resolve(name));
    return new ChannelFile(FileChannel.open(file, StandardOpenOption.READ), folder);
  }

  @Override
  public SegmentFile create(String name) throws IOException {
    throw new IOException(
        "cannot create " + name + " in " + folder + ", which is open for reading only");
  }

  @Override
  public void delete(String name) throws IOException {
    throw new IOException(
        "cannot delete " + name + " in " + folder + ", which is open for reading only");
  }

  @Override
  public void rename(String from, String to) throws IOException {
    throw new IOException(
        "cannot rename " + from + " in " + folder + ", which is open for reading only");
  }

  @Override
  public long freeBytes() {
    return 0;
  }

  @Override
  public void syncFolder() {}

  @Override
  public String place() {
    return folder.toString();
  }

  @Override
  public void close() {}
}
