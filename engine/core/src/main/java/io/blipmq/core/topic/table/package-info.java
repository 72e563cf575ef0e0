/**
 * Small durable state, such as that of the protocols: tables in which the last value of a key wins.
 *
 * <pre>
 *   a protocol ─▶ Tables ─▶ Table ─▶ MessageLog      TablePut, TableRemoved; written anew by checkpoints
 *                         └──▶ memory, charged to the budget: all reads come from here
 *   any publisher ─▶ RetainedStore ─▶ Table           the retained message of each topic
 * </pre>
 *
 * <p>Tables hold everything but queued messages: retained messages, sessions, schedules. Values are
 * messages, so they have a payload, headers and an age. Any thread. A thread may take a table's
 * lock while it holds a subscription's; a table calls only the log.
 */
@NullMarked
package io.blipmq.core.topic.table;

import org.jspecify.annotations.NullMarked;
