package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.TopicStats;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.table.Table;

/**
 * Stands in for the {@link DeliveredMark} of groups from a release that stored none. Such a group
 * may have delivered every entry that its topic held at the upgrade, so XACK settles those entries.
 * Stateless.
 *
 * <p>The rows share the table of the marks. Releases that do not know them remove them as obsolete.
 */
final class AssumedMarks {
  private static final String PREFIX = "assumed/";

  /** The row that ends the upgrade. From then on, a group without a mark has delivered nothing. */
  private static final String COMPLETE = PREFIX + "complete";

  /** Only releases that store marks have written this table. */
  private static final String RECEIPTS_TABLE = "receipts";

  private AssumedMarks() {}

  static boolean isOwnRow(String key) {
    return key.startsWith(PREFIX);
  }

  /** Returns the offset below which a group may have delivered entries before the upgrade. */
  static long end(Table marks, GroupAccess group) {
    Message row = marks.get(PREFIX + group.id());
    return row == null ? 0 : DeliveredMark.end(row);
  }

  /**
   * Writes the rows at the first start, and later removes obsolete ones. Call it before any group
   * is opened.
   */
  static void recover(Broker broker, BrokerAccess engine) {
    Table marks = broker.table(DeliveredMark.TABLE);
    if (marks.get(COMPLETE) != null) {
      removeObsolete(marks, engine);
    } else if (broker.journaled()) {
      if (marks.entries().keySet().stream().allMatch(AssumedMarks::isOwnRow)
          && broker.table(RECEIPTS_TABLE).entries().isEmpty()) {
        assume(broker, engine, marks);
      }
      marks.putBack(COMPLETE, Message.of(""), Table.NOBODY);
    }
  }

  private static void assume(Broker broker, BrokerAccess engine, Table marks) {
    try {
      for (TopicStats stats : broker.awakeTopics()) {
        long end =
            broker
                .findTopic(stats.name())
                .filter(topic -> topic.partitions().size() == 1)
                .map(topic -> topic.endOffset(0))
                .orElse(0L);
        for (GroupAccess group : engine.groups(stats.name())) {
          if (group.committed() < end && !CreatedGroups.isRemembered(broker, group)) {
            marks.put(PREFIX + group.id(), DeliveredMark.row(group, end), Table.NOBODY);
          }
        }
      }
    } catch (BlipException.QueueFull e) {
      // The broker must start. The remaining groups deliver their entries again.
    }
  }

  private static void removeObsolete(Table marks, BrokerAccess engine) {
    marks
        .entries()
        .subMap(PREFIX, COMPLETE)
        .forEach((key, row) -> {
          if (engine
              .findGroup(row.text(), row.key().orElseThrow())
              .filter(group -> group.committed() < end(marks, group))
              .isEmpty()) {
            marks.remove(key, Table.NOBODY);
          }
        });
  }
}
