package io.blipmq.cli.shell;

import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The streams and environment of a command. Used only by the thread that runs the command.
 *
 * @param in standard input, unbuffered; reading ends with an {@link IOException} when interrupted
 * @param rawOut standard output, unbuffered; fails with an {@link IOException} once nobody reads it
 * @param terminal whether standard output is a terminal
 * @param columns asks for the width of that terminal, which is slow; 0 if it is unknown
 * @param err standard error, flushed line by line, UTF-8
 * @param interactive whether a person reads standard error
 * @param environment the environment variables, null for those that are not set
 * @param interruption receives Ctrl+C
 */
public record Shell(
    InputStream in,
    OutputStream rawOut,
    boolean terminal,
    IntSupplier columns,
    PrintStream err,
    boolean interactive,
    UnaryOperator<@Nullable String> environment,
    Interruption interruption) {
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

  /** The shell of this process; the calling thread becomes the one that signals interrupt. */
  public static Shell ofProcess() {
    var err =
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
    boolean interactive = isTerminal(DESCRIPTORS, 2);
    return new Shell(
        // Use a channel, because a read through it ends when its thread is interrupted.
        Channels.newInputStream(new FileInputStream(FileDescriptor.in).getChannel()),
        Pipe.isStandardOutput()
            ? new Pipe.StandardOutput()
            : new FileOutputStream(FileDescriptor.out),
        isTerminal(DESCRIPTORS, 1),
        Stty::columns,
        err,
        interactive,
        name -> name == null ? null : System.getenv(name),
        // The terminal has echoed ^C without a line feed.
        Interruption.bySignals(Thread.currentThread(), interactive ? err::println : () -> {}));
  }

  /** Standard output for text: a terminal gets control characters as {@code \\u001b}. */
  public OutputStream out() {
    return terminal ? new PrintableOutput(rawOut) : rawOut;
  }

  /** An environment variable that is set and not empty. */
  public @Nullable String variable(String name) {
    String value = environment.apply(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /**
   * Returns whether a file descriptor is a terminal. Prefers /proc, because the JDK's Console is
   * slow to load and reports only on standard input and output together.
   */
  static boolean isTerminal(Path descriptors, int descriptor) {
    try {
      String device =
          Files.readSymbolicLink(descriptors.resolve(Integer.toString(descriptor))).toString();
      return device.startsWith("/dev/pts/") || device.startsWith("/dev/tty");
    } catch (IOException | UnsupportedOperationException e) {
      return isTerminalWithoutProc(descriptor);
    }
  }

  /** Asks the system's shell, as on macOS, or the JDK if there is no shell. */
  private static boolean isTerminalWithoutProc(int descriptor) {
    try {
      Process test =
          new ProcessBuilder("/bin/sh", "-c", "test -t " + descriptor).inheritIO().start();
      return test.onExit().join().exitValue() == 0;
    } catch (IOException e) {
      return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
    }
  }
}
