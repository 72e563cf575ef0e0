/**
 * The journal's port to a disk, and the real one. It knows files and their failures, and nothing of
 * what is in them. Tests put a disk of their own behind the port. Any thread.
 *
 * <pre>
 *   Disk ◀── FileDisk, ReadOnlyDisk        one folder
 *     └─▶ SegmentFile ◀── ChannelFile      one open file
 * </pre>
 */
@NullMarked
package io.blipmq.journal.disk;

import org.jspecify.annotations.NullMarked;
