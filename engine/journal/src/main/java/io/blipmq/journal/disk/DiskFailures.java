package io.blipmq.journal.disk;

import io.blipmq.api.BlipException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.ReadOnlyFileSystemException;

/** Turns disk failures into exceptions that say what to do. */
public final class DiskFailures {
  private DiskFailures() {}

  /** Describes a failure. For some exceptions, Java's own message is only the file's name. */
  static String said(Throwable cause) {
    return switch (cause) {
      case NoSuchFileException e -> "no such file or folder: " + e.getFile();
      case AccessDeniedException e -> "no permission for " + e.getFile();
      case ReadOnlyFileSystemException ignored -> "the file system is read-only";
      default -> String.valueOf(cause.getMessage());
    };
  }

  public static BlipException notOpened(Path folder, IOException cause) {
    boolean plain = cause instanceof FileSystemException;
    String text =
        plain
            ? ("the journal in %s could not be opened (%s); give the broker's user read and"
                    + " write access, or configure another wal_path")
                .formatted(folder, said(cause))
            : said(cause);
    return because(cause, new BlipException.StorageFailed(text));
  }

  public static BlipException notReplayed(Disk disk, IOException cause) {
    return failed(
        "the journal in %s could not be read (%s); check the disk, then start again", disk, cause);
  }

  public static BlipException notRead(Disk disk, Throwable cause) {
    return failed(
        "messages in the journal in %s could not be read (%s); check the disk", disk, cause);
  }

  public static BlipException failed(Disk disk, Throwable cause) {
    if (cause instanceof OutOfMemoryError) {
      return failed(
          "the journal in %s has stopped, because the program ran out of memory during a write"
              + " (%s); give it more heap, then open the broker again",
          disk, cause);
    }
    return failed(
        "the journal in %s could not be written (%s); check the disk, then restart the broker",
        disk, cause);
  }

  public static BlipException full(Disk disk, Throwable cause) {
    String text =
        ("the disk that holds %s is full (%s); free up disk space, and the journal"
                + " resumes automatically")
            .formatted(disk.place(), said(cause));
    return because(cause, new BlipException.StorageFull(text));
  }

  private static BlipException failed(String format, Disk disk, Throwable cause) {
    return because(
        cause, new BlipException.StorageFailed(format.formatted(disk.place(), said(cause))));
  }

  private static BlipException because(Throwable cause, BlipException reason) {
    reason.initCause(cause);
    return reason;
  }
}
