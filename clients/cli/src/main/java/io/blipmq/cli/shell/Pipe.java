package io.blipmq.cli.shell;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** An output stream that knows how many of its bytes the reader has not yet read. */
public interface Pipe {
  /** The number of bytes that were written and not yet read. */
  int unread() throws IOException;

  /** Whether standard output is a pipe; false where the system does not tell. */
  static boolean isStandardOutput() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString().startsWith("pipe:");
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  /** Standard output, if it is a pipe. */
  final class StandardOutput extends FileOutputStream implements Pipe {
    /** Used only for {@code available()}, which Linux answers for either end of a pipe. */
    private final FileInputStream contents = new FileInputStream(FileDescriptor.out);

    StandardOutput() {
      super(FileDescriptor.out);
    }

    @Override
    public int unread() throws IOException {
      return contents.available();
    }
  }
}
