/**
 * The journal's port to a disk, and its real implementation. It handles files and their failures,
 * but not their contents. Tests substitute a simulated disk. Any thread.
 *
 * <pre>
 *   Disk ◀── FileDisk, ReadOnlyDisk        one folder
 *     └─▶ SegmentFile ◀── ChannelFile      one open file
 * </pre>
 */
@NullMarked
package io.blipmq.journal.disk;

import org.jspecify.annotations.NullMarked;
