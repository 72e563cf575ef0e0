package io.blipmq.api.internal;

import java.util.Map;

/** Serves backups of a local or remote broker's journal. A backup expires if it is not read. */
public interface BackupSource {
  /** Begins a backup. */
  Snapshot begin();

  /** Returns the SHA-256 of a file, in hexadecimal. */
  String sha256(String backup, String file);

  /** Returns the next bytes of a file: at least one, unless the position is its end. */
  byte[] read(String backup, String file, long position);

  /** Ends a backup. Does nothing if it has ended. */
  void end(String backup);

  /** A backup in progress, with the size of each file by its name. */
  record Snapshot(String id, Map<String, Long> files) {}
}
