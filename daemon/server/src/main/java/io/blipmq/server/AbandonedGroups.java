package io.blipmq.server;

import io.blipmq.api.Message;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.explain.Action;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.blipmq.core.topic.table.Table;
import io.blipmq.server.ConnectorReports.Owner;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The groups that removed webhooks and bridges have left behind. They keep every message until an
 * operator deletes them. Immutable; any thread.
 *
 * <p>A name does not show whose group it is, so each start notes the groups of its connectors in a
 * table. A key is the version, 1, a space, and the group's serial. The value is the connector's
 * label, with the headers {@code pattern} and {@code group}.
 *
 * @param notes the table's entries for groups that exist, and that no connector reads
 */
record AbandonedGroups(Broker broker, Map<String, Message> notes) {
  static final String TABLE = "connectors/groups";

  private static final Logger LOG = Logger.of(AbandonedGroups.class);
  private static final String VERSION = "1 ";

  /** Notes the groups of the running connectors, and logs those of removed ones. */
  static AbandonedGroups find(Broker broker, List<Owner> owners) {
    Table table = broker.table(TABLE);
    Map<String, Message> left = new TreeMap<>(table.entries());
    left.keySet().removeIf(key -> !key.startsWith(VERSION));
    for (Owner owner : owners) {
      for (String pattern : owner.patterns()) {
        broker
            .findGroup(pattern, owner.group())
            .ifPresent(group -> {
              Message known = left.remove(key(group));
              if (known == null || !known.text().equals(owner.label())) {
                var note =
                    Message.builder(owner.label())
                        .header("pattern", pattern)
                        .header("group", owner.group());
                table.putBack(key(group), note.build(), Table.NOBODY);
              }
            });
      }
    }
    for (var note : List.copyOf(left.entrySet())) {
      if (group(broker, note).isEmpty()) {
        table.remove(note.getKey(), Table.NOBODY);
      }
    }
    // A bridge that is still configured reports the groups of its former patterns itself.
    left.values().removeIf(note -> owners.stream().anyMatch(owner -> isOfBridge(note, owner)));
    var groups = new AbandonedGroups(broker, left);
    for (Finding found : groups.findings()) {
      LOG.warn("event=connector_group_unused {}. {}", found.title(), found.remedy());
    }
    return groups;
  }

  private static boolean isOfBridge(Message note, Owner owner) {
    return owner.label().equals(note.text()) && owner.label().startsWith("bridge ");
  }

  private static String key(Subscription group) {
    return VERSION + group.serial();
  }

  /** Returns a note's group, unless it was deleted; a new group of that name is somebody else's. */
  private static Optional<Subscription> group(Broker broker, Map.Entry<String, Message> note) {
    var headers = note.getValue().headers();
    return broker
        .findGroup(headers.get("pattern").orElse(""), headers.get("group").orElse(""))
        .filter(group -> key(group).equals(note.getKey()));
  }

  /** Returns a finding for each such group that still exists and has no consumer. */
  List<Finding> findings() {
    List<Finding> found = new ArrayList<>();
    for (var note : notes.entrySet()) {
      group(broker, note)
          .filter(group -> !group.hasConsumers())
          .ifPresent(group -> found.add(finding(note.getValue().text(), group)));
    }
    return found;
  }

  private static Finding finding(String connector, Subscription group) {
    String pattern = group.pattern();
    var delete = ShellCommand.of("blipmq unsub").argument(pattern).option("--group", group.name());
    return new Finding(
            "connector-group-unused",
            Severity.WARNING,
            "Group \"%s\" of \"%s\" is left from the %s"
                .formatted(group.name(), pattern, connector),
            "No configured connector reads it, so it keeps every message and will fill the journal."
                + " "
                + Plural.subject(group.lag(), "message", "is", "are")
                + " waiting.",
            "Restore the %s, or delete the group with its backlog: %s".formatted(connector, delete))
        .about(pattern, group.name())
        .with(new Action.DeleteGroup(pattern, group.name()));
  }
}
