package io.blipmq.cli;

import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.cli.RemoteBackup.RemoteFile;
import io.blipmq.journal.tool.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * Brings a folder up to a broker's backup, and loads only what is not there yet: from an earlier
 * backup, or from one that was interrupted. One thread.
 */
final class BackupDownload {
  private final Progress progress;
  private long loaded;
  private long done;
  private long total;

  BackupDownload(Progress progress) {
    this.progress = progress;
  }

  /** How many bytes have come from the broker, in all runs. */
  long loaded() {
    return loaded;
  }

  /** How many bytes the backup has. */
  long total() {
    return total;
  }

  /** How many of them were there when it ended, whether it went well or not. */
  long done() {
    return done;
  }

  void run(RemoteBackup backup, IncomingJournal target) throws IOException {
    done = 0;
    total = backup.files().stream().mapToLong(RemoteFile::bytes).sum();
    Map<String, String> sums = new TreeMap<>();
    for (RemoteFile file : backup.files()) {
      long before = done;
      sums.put(file.name(), fetch(backup, file, target));
      done = before + file.bytes();
      progress.at(done, total);
    }
    target.complete(sums);
    target.deleteReplaced();
  }

  /** Sees to it that a file is there; says its checksum. */
  private String fetch(RemoteBackup backup, RemoteFile file, IncomingJournal target)
      throws IOException {
    Path incoming = target.incoming(file.name());
    Path current = target.current(file.name());
    if (!Files.exists(incoming) && Files.exists(current)) {
      long size = Files.size(current);
      if (size == file.bytes()) {
        String sum = backup.sha256(file);
        if (sum.equals(IncomingJournal.sha256(current))) {
          return sum;
        }
      } else if (size < file.bytes()) {
        Files.copy(current, incoming);
      }
    }
    for (int attempt = 0; attempt < 2; attempt++) {
      if (Files.exists(incoming) && Files.size(incoming) > file.bytes()) {
        Files.delete(incoming);
      }
      done += Files.exists(incoming) ? Files.size(incoming) : 0;
      String sum = backup.load(file, incoming, this::count);
      if (sum.equals(IncomingJournal.sha256(incoming))) {
        return sum;
      }
      // The beginning was of another broker's journal, say.
      done -= Files.size(incoming);
      Files.delete(incoming);
    }
    throw new CommandException(
        ExitCode.FAILED,
        file.name() + " has another checksum here than at the broker, twice; check both disks");
  }

  private void count(long bytes) {
    loaded += bytes;
    done += bytes;
    progress.at(done, total);
  }
}
