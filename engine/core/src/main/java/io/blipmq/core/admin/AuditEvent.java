package io.blipmq.core.admin;

import java.util.Map;

/**
 * A change for the audit trail.
 *
 * @param action what was done to what, such as {@code topic.deleted}
 * @param target the name of what has changed
 * @param detail numbers and texts; never a payload
 */
public record AuditEvent(String action, String target, Map<String, ?> detail) {}
