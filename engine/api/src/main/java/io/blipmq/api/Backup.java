package io.blipmq.api;

import io.blipmq.api.internal.Plural;

/** The result of a {@linkplain Admin#backup backup}. Immutable. */
public final class Backup {
  private final long bytes;
  private final long copiedBytes;

  private Backup(long bytes, long copiedBytes) {
    this.bytes = bytes;
    this.copiedBytes = copiedBytes;
  }

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static Backup of(long bytes, long copiedBytes) {
    return new Backup(bytes, copiedBytes);
  }

  /** Returns the size of the backup in bytes. */
  public long bytes() {
    return bytes;
  }

  /** Returns the number of bytes copied. The rest were already in the folder. */
  public long copiedBytes() {
    return copiedBytes;
  }

  @Override
  public String toString() {
    return Plural.plain(bytes, "byte") + ", " + copiedBytes + " of them copied";
  }
}
