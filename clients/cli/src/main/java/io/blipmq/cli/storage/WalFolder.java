package io.blipmq.cli.storage;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.ProgressLine;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import picocli.CommandLine.Parameters;

/** The folder that a {@code wal} command works on. */
final class WalFolder {
  @Parameters(index = "0", paramLabel = "<folder>", description = "The journal's folder.")
  private Path path = Path.of("");

  Path path() {
    return path;
  }

  /**
   * Opens the folder to read it.
   *
   * @throws CommandException if there is no journal, or a broker holds it
   */
  OfflineJournal open(Blipmq blipmq) throws IOException {
    blipmq.shell().interruption().listen();
    try {
      OfflineJournal journal = OfflineJournal.open(path);
      if (!journal.isLocked()) {
        blipmq.warn(
            path
                + " is read-only, so it could not be locked; if a broker is using it, the output"
                + " may be wrong");
      }
      return journal;
    } catch (FileSystemException e) {
      throw e; // Failure already has a message for these
    } catch (IOException e) {
      if (blipmq.shell().interruption().requested()) {
        throw e;
      }
      throw new CommandException(ExitCode.FAILED, String.valueOf(e.getMessage()), e);
    }
  }

  /** An operation that opens a folder, and may fail with a message for the operator. */
  @FunctionalInterface
  interface Opening<T> {
    T open() throws IOException;
  }

  /** Opens a folder, and converts a failure into a {@link CommandException}. */
  static <T> T opened(Opening<T> opening) throws IOException {
    try {
      return opening.open();
    } catch (FileSystemException e) {
      throw e; // Failure already has a message for these
    } catch (IOException e) {
      throw new CommandException(ExitCode.FAILED, String.valueOf(e.getMessage()), e);
    }
  }

  /** Returns a progress line for work on this folder. */
  Progress progress(Blipmq blipmq, String what) {
    return new ProgressLine(blipmq, what + " " + path);
  }
}
