package io.blipmq.cli.top;

import io.blipmq.cli.shell.Shell;
import io.blipmq.cli.shell.Stty;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/**
 * Full-screen mode of the terminal. {@link #close} restores the terminal, and so does a shutdown
 * hook. Keys arrive one by one without echo; Ctrl+C remains a signal.
 */
final class FullScreen implements AutoCloseable {
  static final int UP = -1;
  static final int DOWN = -2;
  static final int PAGE_UP = -3;
  static final int PAGE_DOWN = -4;
  static final int ESCAPE = 27;
  static final int ENTER = '\n';
  static final int BACKSPACE = 127;

  private static final String ENTER_PAGE = "\u001b[?1049h\u001b[?25l\u001b[?7l";
  private static final String LEAVE_PAGE = "\u001b[0m\u001b[?7h\u001b[?1049l\u001b[?25h";
  private static final String HOME = "\u001b[H";
  private static final String REST_OF_PAGE = "\u001b[J";

  private static final int USUAL_WIDTH = 80;
  private static final int USUAL_HEIGHT = 24;

  private final Shell shell;
  private final String before;
  private final Thread atExit = new Thread(this::restore);

  private FullScreen(Shell shell, String before) {
    this.shell = shell;
    this.before = before;
  }

  /** Enters full-screen mode. Returns empty unless standard input and output are a terminal. */
  static Optional<FullScreen> open(Shell shell) throws IOException {
    Optional<String> before = shell.terminal() ? Stty.run("-g") : Optional.empty();
    // Disable Ctrl+Z, which would return to the shell in full-screen mode.
    if (before.isEmpty() || Stty.run("-icanon", "-echo", "susp", "undef").isEmpty()) {
      return Optional.empty();
    }
    FullScreen screen = new FullScreen(shell, before.get());
    Runtime.getRuntime().addShutdownHook(screen.atExit);
    screen.write(ENTER_PAGE);
    return Optional.of(screen);
  }

  /** Paints a page as large as the terminal is now. */
  void paint(TopView view) throws IOException {
    int width = USUAL_WIDTH;
    int height = USUAL_HEIGHT;
    String[] size = Stty.run("size").orElse("").split(" ", -1);
    if (size.length == 2 && !size[0].equals("0")) {
      height = Integer.parseInt(size[0]);
      width = Integer.parseInt(size[1]);
    }
    StringBuilder page = new StringBuilder(HOME);
    List<StyledLine> lines = view.lines(width, height);
    for (int i = 0; i < Math.min(height, lines.size()); i++) {
      page.append(i == 0 ? "" : "\r\n").append(lines.get(i).painted(width));
    }
    write(page.append(REST_OF_PAGE).toString());
  }

  /** Starts a thread that adds an event for each key. */
  void readKeys(Queue<TopEvent> events) {
    Thread reader =
        new Thread(
            () -> {
              byte[] buffer = new byte[64];
              try (InputStream in = shell.in()) {
                for (int length = in.read(buffer); length > 0; length = in.read(buffer)) {
                  keys(new String(buffer, 0, length, StandardCharsets.UTF_8), events);
                }
              } catch (IOException e) {
                // The terminal is gone; a signal will end the command.
              }
            },
            "blipmq-keys");
    reader.setDaemon(true);
    reader.start();
  }

  /** Decodes input into keys. A terminal sends all bytes of an arrow key in one read. */
  static void keys(String typed, Queue<TopEvent> events) {
    switch (typed) {
      case "\u001b[A", "\u001bOA" -> events.add(new TopEvent.Typed(UP));
      case "\u001b[B", "\u001bOB" -> events.add(new TopEvent.Typed(DOWN));
      case "\u001b[5~" -> events.add(new TopEvent.Typed(PAGE_UP));
      case "\u001b[6~" -> events.add(new TopEvent.Typed(PAGE_DOWN));
      case "\u001b" -> events.add(new TopEvent.Typed(ESCAPE));
      default -> {
        if (!typed.startsWith("\u001b")) {
          typed.codePoints().forEach(key -> events.add(new TopEvent.Typed(key)));
        }
      }
    }
  }

  private void write(String text) throws IOException {
    shell.rawOut().write(text.getBytes(StandardCharsets.UTF_8));
  }

  private void restore() {
    try {
      write(LEAVE_PAGE);
    } catch (IOException e) {
      // The terminal is gone.
    }
    Stty.run(before);
  }

  @Override
  public void close() {
    // Clear the interrupt of Ctrl+C, so that this thread can wait for stty.
    boolean interrupted = Thread.interrupted();
    Runtime.getRuntime().removeShutdownHook(atExit);
    restore();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
