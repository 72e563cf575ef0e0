/**
 * Messages that become visible later.
 *
 * <pre>
 *   DelayedMessages ─┬─▶ DelayIndex ─▶ Lane ─▶ Delayed     the messages that wait
 *                    ├─▶ Releases                          appends them when they are due
 *                    └─▶ DelayCheckpoint                   repeats their positions
 * </pre>
 *
 * <p>The log stores a delayed message once, in its topic's hidden partition, and memory holds only
 * its position. The payload stays in memory for a short delay, for QoS 0, without a journal, and
 * while a member of the cluster cannot read positions.
 *
 * <p>The monitor of the index guards all state. Records that assign or repeat a position are
 * appended under it; partitions and publishers are never called under it.
 */
@NullMarked
package io.blipmq.core.topic.delay;

import org.jspecify.annotations.NullMarked;
