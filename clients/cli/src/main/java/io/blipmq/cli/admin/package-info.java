/**
 * The commands that list and change what a broker has: topics, groups, dead letters, schedules,
 * connections, keys and settings. Each has a class of its own.
 *
 * <pre>
 *   TopicCreateCommand, TopicAlterCommand ──▶ TopicFlags, TopicOptionsReport
 *   TopicsCommand, StatsCommand ──▶ StatsReport
 * </pre>
 */
@NullMarked
package io.blipmq.cli.admin;

import org.jspecify.annotations.NullMarked;
