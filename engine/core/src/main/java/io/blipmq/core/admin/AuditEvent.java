package io.blipmq.core.admin;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A change for the audit trail.
 *
 * @param action the kind of change, such as {@code topic.deleted}
 * @param target the name of the changed object
 * @param detail numbers and texts; never a payload
 */
public record AuditEvent(String action, String target, Map<String, ?> detail) {
  private static final Set<String> OWN_FIELDS =
      Set.of("event", "principal", "peer", "action", "target", "outcome", "reason");

  /**
   * Returns the action, the target and the details as the fields of a log line. A detail with the
   * name of one of the line's own fields gets the prefix {@code target_}, so it replaces none.
   */
  public Map<String, Object> logFields() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("action", action);
    fields.put("target", target);
    new TreeMap<String, Object>(detail)
        .forEach((name, value) ->
            fields.put(OWN_FIELDS.contains(name) ? "target_" + name : name, value));
    return fields;
  }
}
