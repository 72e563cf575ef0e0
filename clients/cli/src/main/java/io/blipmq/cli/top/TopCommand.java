package io.blipmq.cli.top;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code blipmq top}: the broker at a glance, live. */
@Command(
    sortOptions = false,
    name = "top",
    description = "Shows a live view of the broker's topics and groups.",
    footer = {
      "",
      "Keys: t topics, g groups, w what is wrong, s sort by name or by activity,",
      "/ filter, arrows scroll, p pause, q quit. If the output is not a terminal, it",
      "prints the statistics once.",
      "",
      "Examples:",
      "  blipmq top",
      "  blipmq top sensors/",
      "  blipmq top --once"
    })
public final class TopCommand implements Callable<Integer> {
  private static final long PERIOD_MILLIS = 1_000;

  private final Blipmq blipmq;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "<prefix>",
      description = "Show only topics with this prefix.")
  private @Nullable String prefix;

  @Option(names = "--once", description = "Print the statistics once and exit.")
  private boolean once;

  public TopCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var view = new TopView(blipmq.address(), prefix == null ? "" : prefix);
    BlockingQueue<TopEvent> events = new LinkedBlockingQueue<>();
    try (var feed = new TopFeed(blipmq.api(), events, view.question())) {
      Optional<FullScreen> screen =
          once || blipmq.json() ? Optional.empty() : FullScreen.open(blipmq.shell());
      if (screen.isEmpty()) {
        printOnce(view, feed);
        return ExitCode.OK;
      }
      try (FullScreen full = screen.get()) {
        full.readKeys(events);
        feed.start();
        run(view, feed, full, events);
      }
    } catch (InterruptedException e) {
      // Ctrl+C is a normal way to quit.
    }
    return ExitCode.OK;
  }

  private void printOnce(TopView view, TopFeed feed) throws IOException {
    TopFigures figures = feed.once();
    view.show(figures);
    String text = blipmq.json() ? figures.json() : view.text();
    blipmq.shell().out().write(text.getBytes(StandardCharsets.UTF_8));
  }

  private static void run(
      TopView view, TopFeed feed, FullScreen screen, BlockingQueue<TopEvent> events)
      throws IOException, InterruptedException {
    while (true) {
      screen.paint(view);
      TopEvent event = events.poll(PERIOD_MILLIS, TimeUnit.MILLISECONDS);
      while (event != null) {
        switch (event) {
          case TopEvent.Arrived(TopFigures figures) -> view.show(figures);
          case TopEvent.Failed(String reason) -> view.fail(reason);
          case TopEvent.Typed(int key) -> {
            if (!view.type(key)) {
              return;
            }
            feed.ask(view.question());
          }
        }
        event = events.poll();
      }
    }
  }
}
