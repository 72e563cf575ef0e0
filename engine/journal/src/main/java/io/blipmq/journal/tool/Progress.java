package io.blipmq.journal.tool;

/** Receives the progress of reading a folder, periodically and on the reading thread. */
@FunctionalInterface
public interface Progress {
  /** Ignores the progress. */
  Progress NONE = (done, total) -> {};

  void at(long doneBytes, long totalBytes);
}
