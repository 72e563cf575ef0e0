package io.blipmq.cli.command;

import io.blipmq.api.internal.Printable;
import io.blipmq.cli.shell.Shell;
import io.blipmq.journal.tool.Progress;
import java.util.Locale;

/** A progress line on a terminal. It is updated a few times a second, and erased at the end. */
public final class ProgressLine implements Progress, AutoCloseable {
  private static final long REPORT_NANOS = 200_000_000;

  private final Shell shell;
  private final String what;
  private long lastNanos = System.nanoTime();
  private boolean shown;

  public ProgressLine(Blipmq blipmq, String what) {
    this.shell = blipmq.shell();
    this.what = what;
  }

  @Override
  public void at(long doneBytes, long totalBytes) {
    long now = System.nanoTime();
    if (doneBytes == totalBytes) {
      shown = shell.interactive();
      close();
    } else if (shell.interactive() && now - lastNanos >= REPORT_NANOS) {
      lastNanos = now;
      shown = true;
      print(
          String.format(
              Locale.ROOT,
              "\r%s: %d%% of %,d bytes",
              Printable.of(what),
              100 * doneBytes / totalBytes,
              totalBytes));
    }
  }

  @Override
  public void close() {
    if (shown) {
      shown = false;
      print("\r\033[K");
    }
  }

  private void print(String text) {
    shell.err().print(text);
    shell.err().flush();
  }
}
