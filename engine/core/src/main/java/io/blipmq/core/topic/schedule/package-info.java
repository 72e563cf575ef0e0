/**
 * Recurring jobs: schedules that publish a message at each due time.
 *
 * <pre>
 *   Scheduler ──▶ RunningSchedule ──▶ topic.BrokerTopic      on the timer's thread
 *       │               │
 *       └──▶ ScheduleStore ◀──┘ ──▶ table.Table              definitions, and the last due times
 * </pre>
 *
 * <p>A due time gives exactly one message because one record holds both the message and the
 * progress: the record is marked as scheduled, and the message's headers name the schedule and the
 * time. A crash keeps both or neither. The progress reaches its table before the log confirms the
 * next record, so a checkpoint has every time that was stored before it began, and recovery reads
 * the later ones from their messages.
 */
@NullMarked
package io.blipmq.core.topic.schedule;

import org.jspecify.annotations.NullMarked;
