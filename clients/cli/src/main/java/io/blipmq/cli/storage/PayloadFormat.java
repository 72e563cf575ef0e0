package io.blipmq.cli.storage;

import java.util.Locale;

/** How {@code wal dump} shows payloads. */
public enum PayloadFormat {
  /** Omits the payload. */
  NONE,
  /** Shows it as UTF-8, with invalid bytes replaced. */
  TEXT,
  /** Shows the exact bytes in base64. */
  BASE64;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
