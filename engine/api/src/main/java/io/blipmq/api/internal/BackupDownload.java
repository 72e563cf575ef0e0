package io.blipmq.api.internal;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Downloads a broker's backup into a folder. It skips the data that an earlier or interrupted
 * backup left there. It checks the records, and sets the earlier backup aside if the new one may
 * have lost any of them. Not thread-safe.
 */
public final class BackupDownload {
  private final Consumer<BackupDownload> progress;
  private final boolean strict;
  private Optional<String> warning = Optional.empty();
  private Optional<Path> setAside = Optional.empty();
  private long loaded;
  private long done;
  private long total;

  /** Thrown by a strict download, which has left the earlier backup as it was. */
  public static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean needsRepair;

    RefusedException(String reason, boolean needsRepair) {
      super(reason);
      this.needsRepair = needsRepair;
    }

    /** Returns whether the journal has damaged bytes, which fail every strict download. */
    public boolean needsRepair() {
      return needsRepair;
    }
  }

  /**
   * Creates a download that calls {@code progress} whenever {@link #done} changes.
   *
   * @param strict whether to refuse a backup that would end with a warning
   */
  public BackupDownload(Consumer<BackupDownload> progress, boolean strict) {
    this.progress = progress;
    this.strict = strict;
  }

  /** Creates the API's result, which this package must not import. */
  public interface ResultFactory<R> {
    R of(long bytes, long copiedBytes, Optional<String> warning, Optional<Path> setAside);
  }

  /** Returns the result of a finished download. */
  public <R> R result(ResultFactory<R> factory) {
    return factory.of(total, loaded, warning, setAside);
  }

  /** Returns the number of bytes downloaded, in all runs. */
  public long loaded() {
    return loaded;
  }

  /** Returns the size of the backup in bytes. */
  public long total() {
    return total;
  }

  /** Returns the number of the backup's bytes that are in the folder, also after a failure. */
  public long done() {
    return done;
  }

  /** Makes a backup in a folder; throws {@link UncheckedIOException} if the folder fails. */
  public static BackupDownload copy(BackupSource source, Path folder) {
    BackupDownload download = new BackupDownload(ignored -> {}, false);
    try {
      download.run(source, () -> open(folder));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    download.warning.ifPresent(text ->
        Warnings.warn(
            BackupDownload.class,
            "event=backup_suspect folder=" + folder + " reason=\"" + text + "\""));
    return download;
  }

  /** Opens a folder for a backup. Only an earlier backup that is unchanged may be replaced. */
  public static IncomingJournal open(Path folder) throws IOException {
    IncomingJournal target = IncomingJournal.open(folder);
    try {
      List<String> names = target.names();
      if (!names.isEmpty()) {
        Optional<Map<String, String>> sums = IncomingJournal.sums(folder);
        String newest =
            names.stream().filter(name -> name.endsWith(".wal")).reduce("", (a, b) -> b);
        if (sums.isEmpty()) {
          throw new IOException(
              folder + " holds a journal that is not a backup; choose another folder");
        }
        if (!IncomingJournal.sha256(target.current(newest)).equals(sums.get().get(newest))) {
          throw new IOException(
              folder
                  + " was a backup, but a broker has written to it since; choose another folder");
        }
      }
      return target;
    } catch (IOException | RuntimeException e) {
      target.close();
      throw e;
    }
  }

  /** Opens the folder of a backup, once the broker has agreed to it. */
  @FunctionalInterface
  public interface Target {
    /** Opens the folder, usually with {@link BackupDownload#open}. */
    IncomingJournal open() throws IOException;
  }

  /** Begins a backup, loads it and ends it. An interrupt stops only the loading. */
  public void run(BackupSource source, Target folder) throws IOException {
    BackupSource.Snapshot backup = uninterruptibly(source::begin);
    try (IncomingJournal target = folder.open()) {
      load(source, backup, target);
    } finally {
      try {
        uninterruptibly(() -> {
          source.end(backup.id());
          return backup;
        });
      } catch (RuntimeException brokerGone) {
        // The backup expires by itself.
      }
    }
  }

  /**
   * Runs a request on a thread that nobody interrupts. The broker allows only a few backups at a
   * time, and one whose id the caller never learned would keep its slot until it expires.
   */
  private static <T> T uninterruptibly(Supplier<T> request) {
    try {
      return CompletableFuture.supplyAsync(
              request, task -> Supervisor.startPlatformTask("blipmq-backup", task))
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private record RemoteFile(BackupSource source, String backup, String name, long bytes) {
    String sha256() {
      return source.sha256(backup, name);
    }
  }

  private void load(BackupSource source, BackupSource.Snapshot backup, IncomingJournal target)
      throws IOException {
    done = 0;
    total = backup.files().values().stream().mapToLong(Long::longValue).sum();
    Map<String, String> sums = new TreeMap<>();
    for (Map.Entry<String, Long> file : backup.files().entrySet()) {
      long before = done;
      sums.put(
          file.getKey(),
          fetch(new RemoteFile(source, backup.id(), file.getKey(), file.getValue()), target));
      done = before + file.getValue();
      progress.accept(this);
    }
    long lastId = check(sums.keySet(), target).lastId();
    if (lastId > 0) {
      // A backup is synced to its end, like a journal after a clean stop.
      String marker = JournalMarker.CLEAN_END.file(lastId);
      sums.put(
          marker, IncomingJournal.sha256(PrivateFiles.write(target.incoming(marker), new byte[0])));
    }
    target.complete(sums);
    target.deleteReplaced();
  }

  /** Checks the downloaded journal, and keeps the earlier backup if that may be the better one. */
  private BackupContent check(Set<String> names, IncomingJournal target) throws IOException {
    Map<Path, RecordCheck> checked = new HashMap<>();
    var earlier =
        BackupContent.read(target.names().stream().map(target::current).toList(), checked);
    var now = BackupContent.read(names.stream().map(target::arrivedOrCurrent).toList(), checked);
    Optional<String> reason = now.reasonToKeep(earlier);
    warning = reason.or(now::damage);
    if (strict && warning.isPresent()) {
      target.discardIncoming();
      throw new RefusedException(warning.get(), now.damage().isPresent());
    }
    if (reason.isPresent()) {
      Path kept = target.keepCurrent(names);
      setAside = Optional.of(kept);
      warning = Optional.of(reason.get() + "; the earlier backup was set aside in " + kept);
    }
    return now;
  }

  /** Downloads a file unless the folder has it, and returns its checksum. */
  private String fetch(RemoteFile file, IncomingJournal target) throws IOException {
    Path incoming = target.incoming(file.name());
    Path current = target.current(file.name());
    if (!Files.exists(incoming) && Files.exists(current)) {
      long size = Files.size(current);
      if (size == file.bytes()) {
        String sum = file.sha256();
        if (sum.equals(IncomingJournal.sha256(current))) {
          return sum;
        }
      } else if (size < file.bytes()) {
        PrivateFiles.copy(current, incoming);
      }
    }
    for (int attempt = 0; attempt < 2; attempt++) {
      if (Files.exists(incoming) && Files.size(incoming) > file.bytes()) {
        Files.delete(incoming);
      }
      done += Files.exists(incoming) ? Files.size(incoming) : 0;
      append(file, incoming);
      String sum = file.sha256();
      if (sum.equals(IncomingJournal.sha256(incoming))) {
        return sum;
      }
      // The resumed part did not match; it may be from another broker's journal.
      done -= Files.size(incoming);
      Files.delete(incoming);
    }
    throw new IOException(
        "the checksum of "
            + file.name()
            + " did not match the broker's in two attempts; check both disks");
  }

  /** Adds the bytes that a file still lacks. */
  private void append(RemoteFile file, Path incoming) throws IOException {
    try (OutputStream out =
        Channels.newOutputStream(
            PrivateFiles.open(incoming, StandardOpenOption.CREATE, StandardOpenOption.APPEND))) {
      long size = Files.size(incoming);
      while (size < file.bytes()) {
        byte[] block = file.source().read(file.backup(), file.name(), size);
        if (block.length == 0) {
          throw new IOException(file.name() + " ends at " + size + " instead of " + file.bytes());
        }
        out.write(block);
        size += block.length;
        loaded += block.length;
        done += block.length;
        progress.accept(this);
      }
    }
  }
}
