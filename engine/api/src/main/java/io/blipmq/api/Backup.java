package io.blipmq.api;

import io.blipmq.api.internal.Plural;
import java.nio.file.Path;
import java.util.Optional;

/** The result of a {@linkplain Admin#backup backup}. Immutable. */
public final class Backup {
  private final long bytes;
  private final long copiedBytes;
  private final Optional<String> warning;
  private final Optional<Path> setAside;

  private Backup(long bytes, long copiedBytes, Optional<String> warning, Optional<Path> setAside) {
    this.bytes = bytes;
    this.copiedBytes = copiedBytes;
    this.warning = warning;
    this.setAside = setAside;
  }

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static Backup of(long bytes, long copiedBytes) {
    return of(bytes, copiedBytes, Optional.empty(), Optional.empty());
  }

  /** Creates an instance that may have a warning. Intended for implementations of {@link Admin}. */
  public static Backup of(
      long bytes, long copiedBytes, Optional<String> warning, Optional<Path> setAside) {
    return new Backup(bytes, copiedBytes, warning, setAside);
  }

  /** Returns the size of the backup in bytes. */
  public long bytes() {
    return bytes;
  }

  /** Returns the number of bytes copied. The rest were already in the folder. */
  public long copiedBytes() {
    return copiedBytes;
  }

  /**
   * Returns a warning if the broker's journal is damaged, or does not continue the earlier backup.
   */
  public Optional<String> warning() {
    return warning;
  }

  /** Returns the subfolder that holds the earlier backup, if this call has set it aside. */
  public Optional<Path> setAside() {
    return setAside;
  }

  @Override
  public String toString() {
    return Plural.plain(bytes, "byte") + ", " + copiedBytes + " of them copied";
  }
}
