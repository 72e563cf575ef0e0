package io.blipmq.journal.disk;

import java.io.IOException;
import java.util.List;

/**
 * The journal's port to a disk: one folder for its exclusive use. Unsynced data may be lost in a
 * power cut, and file names are not durable before {@link #syncFolder}. Thread-safe.
 */
// style: one method for each operation of a file system
public interface Disk extends AutoCloseable {
  /** Returns the names of all files, in any order. */
  List<String> names() throws IOException;

  /** Opens a file that exists. */
  SegmentFile open(String name) throws IOException;

  /** Hints that the whole file will soon be read sequentially. Does not wait. */
  default void willRead(String name) {}

  /** Creates an empty file, replacing any file of that name. */
  SegmentFile create(String name) throws IOException;

  void delete(String name) throws IOException;

  /** Renames a closed file atomically, replacing any file of the new name. */
  void rename(String from, String to) throws IOException;

  /** Returns the free space, as reported by the operating system. */
  long freeBytes() throws IOException;

  /** Makes created and deleted names durable. */
  void syncFolder() throws IOException;

  /** Returns whether a file of that name exists. An open file may outlive its name. */
  default boolean holds(String name) throws IOException {
    return names().contains(name);
  }

  /** Returns the folder's name, for messages. */
  String place();

  /** Unlocks the folder. */
  @Override
  void close() throws IOException;
}
