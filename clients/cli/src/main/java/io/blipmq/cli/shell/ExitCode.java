package io.blipmq.cli.shell;

/** The exit codes. Scripts rely on them, and docs/cli.md lists them. */
public final class ExitCode {
  /** Success, including a {@code sub} without a count that Ctrl+C has ended. */
  public static final int OK = 0;

  /** The broker refused the request, or a local operation failed. */
  public static final int FAILED = 1;

  /** The command line is invalid. */
  public static final int USAGE = 2;

  /** No broker answers at the address, or the connection was lost for good. */
  public static final int UNREACHABLE = 3;

  /** The API key is missing, invalid or lacks permission. */
  public static final int DENIED = 4;

  /**
   * Added to the number of the signal that interrupted a command: 130 for Ctrl+C, 143 for SIGTERM.
   */
  static final int SIGNAL_BASE = 128;

  private ExitCode() {}
}
