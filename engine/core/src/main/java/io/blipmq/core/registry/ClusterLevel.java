package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.LevelMark;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;

/**
 * Tells whether every member of a cluster has this release's format level, and so would keep its
 * promises as a leader. A single broker always has it. Any thread, once the broker leads.
 */
public final class ClusterLevel {
  private ClusterLevel() {}

  /** Returns whether every member has the level. Once true, it stays true, on later leaders too. */
  public static boolean isReached(Registry registry) {
    MessageLog log = registry.services().log().orElse(null);
    if (log == null || log.durability() != Durability.REPLICATED) {
      return true;
    }
    Table marks = registry.tables().table(LevelMark.TABLE);
    if (marks.get(LevelMark.ENTRY.key()) != null) {
      return true;
    }
    boolean reached = log.supports(LevelMark.ENTRY);
    if (reached) {
      marks.putBack(LevelMark.ENTRY.key(), LevelMark.ENTRY.value(), Table.NOBODY);
    }
    return reached;
  }

  /**
   * Throws {@link BlipException.Conflict} unless the level {@linkplain #isReached is reached}.
   *
   * @param feature what needs the level, such as "a ban"
   */
  public static void require(Registry registry, String feature) {
    if (!isReached(registry)) {
      throw new BlipException.Conflict(
          "a node of the cluster may still run 2.0.0, and would ignore "
              + feature
              + " as the leader; upgrade and start every node, then try again");
    }
  }
}
