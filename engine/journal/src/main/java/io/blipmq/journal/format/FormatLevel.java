package io.blipmq.journal.format;

import io.blipmq.core.port.LevelMark;
import io.blipmq.core.port.LogRecord;

/**
 * Says which releases can read a record, so that a cluster's leader writes only records that every
 * member can read. Stateless.
 *
 * <p>A release that adds a record type or a version of a record's body raises {@link #NEWEST},
 * gives {@link LevelMark} the new level, and asks the engine's {@code ClusterLevel} before it
 * writes one. The encoder must choose a version that {@link #OLDEST} reads if that holds the
 * fields. Table rows and headers need a new level only if they promise something that every leader
 * must keep.
 */
public final class FormatLevel {
  /** The level of 2.0.0, and the lowest that a member may have. */
  public static final int OLDEST = 7;

  /** The level that this release reads. It adds bans. */
  public static final int NEWEST = 8;

  private FormatLevel() {}

  /** Returns the lowest level that can read a record. */
  public static int of(LogRecord record) {
    return record instanceof LogRecord.TablePut put && put.table().equals(LevelMark.TABLE)
        ? NEWEST
        : OLDEST;
  }
}
