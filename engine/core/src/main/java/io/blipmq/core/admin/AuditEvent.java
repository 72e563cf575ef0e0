package io.blipmq.core.admin;

import java.util.Map;

/**
 * A change for the audit trail.
 *
 * @param action the kind of change, such as {@code topic.deleted}
 * @param target the name of the changed object
 * @param detail numbers and texts; never a payload
 */
public record AuditEvent(String action, String target, Map<String, ?> detail) {}
