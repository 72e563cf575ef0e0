/**
 * Administration: the one implementation of {@link io.blipmq.api.Admin}, behind the embedded API,
 * the native protocol and HTTP.
 *
 * <pre>
 *   Administration ──▶ Caller: permissions and the audit trail
 *        ├──▶ PendingChange: waits for the log, then audits
 *        ├──▶ TopicListing, Previews, DeletionScope, MessageBrowser, GroupTotals
 *        ├──▶ DeadLetterListing, GroupDeadLetters ──▶ DeadLetterQueue
 *        ├──▶ ScheduleAdministration, ClientAdministration, Backups
 *        ├──▶ ConnectionAdministration ──▶ ClientDirectory, which the gateway implements
 *        └──▶ registry.Registry
 * </pre>
 *
 * <p>Each operation checks its permission, does its work, waits for the log and audits, in that
 * order. It runs on the caller's thread, which must be allowed to wait.
 */
@NullMarked
package io.blipmq.core.admin;

import org.jspecify.annotations.NullMarked;
