package io.blipmq.journal.disk;

import io.blipmq.api.internal.JournalFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** A segment file on the real disk. */
final class ChannelFile implements SegmentFile {
  /** The English error messages of Unix and Windows; most translations keep the word quota. */
  private static final Pattern FULL =
      Pattern.compile(
          "no space left|not enough space|disk is full|[qck]uota", Pattern.CASE_INSENSITIVE);

  /** A file system may refuse a write while it reports a few free blocks. */
  private static final long NEARLY_FULL_BYTES = 1 << 20;

  private final FileChannel channel;
  private final Path folder;

  ChannelFile(FileChannel channel, Path folder) {
    this.folder = folder;
    this.channel = channel;
  }

  @Override
  public long size() throws IOException {
    return channel.size();
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    return channel.read(target, position);
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    try {
      long at = position;
      while (source.hasRemaining()) {
        at += channel.write(source, at);
      }
    } catch (IOException e) {
      throw told(e, folder, source.remaining());
    }
  }

  @Override
  public void sync() throws IOException {
    channel.force(false);
  }

  @Override
  public void truncate(long size) throws IOException {
    channel.truncate(size);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  /**
   * Distinguishes a full disk from other failures. Java offers only the system's message, which may
   * be in any language, so the free space is checked too.
   *
   * @param bytes the number of bytes that remained to be written
   */
  static IOException told(IOException e, Path folder, long bytes) {
    boolean explained =
        e.getClass() != IOException.class && e.getClass() != FileSystemException.class;
    String reason = e instanceof FileSystemException named ? named.getReason() : e.getMessage();
    boolean full =
        !explained && (FULL.matcher(String.valueOf(reason)).find() || lacks(folder, bytes));
    return full ? new DiskFullException(String.valueOf(e.getMessage())) : e;
  }

  private static boolean lacks(Path folder, long bytes) {
    try {
      return JournalFiles.space(folder).freeBytes() < bytes + NEARLY_FULL_BYTES;
    } catch (IOException e) {
      return false;
    }
  }
}
