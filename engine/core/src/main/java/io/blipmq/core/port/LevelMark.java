package io.blipmq.core.port;

import io.blipmq.api.Message;

/**
 * The table entry that says that every member of a cluster has had this release's format level. It
 * is the first record of that level, so that a later leader need not hear from every member.
 */
public final class LevelMark {
  public static final String TABLE = "cluster/levels";

  /** The entry of level 8. The key is the level, and the value is empty. */
  public static final LogRecord.TablePut ENTRY =
      new LogRecord.TablePut(TABLE, "8", Message.builder("").createdMillis(1).build());

  private LevelMark() {}
}
