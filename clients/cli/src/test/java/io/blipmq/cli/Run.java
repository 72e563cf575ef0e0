package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.cli.shell.Shell;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import picocli.CommandLine;

/** One run of the command in memory: what it gets, and what came of it. */
public final class Run {
  public final Map<String, String> environment = new HashMap<>();
  public final ByteArrayOutputStream out = new ByteArrayOutputStream();
  final ByteArrayOutputStream err = new ByteArrayOutputStream();
  public final Interruption interruption = Interruption.byHand(Thread.currentThread());
  public InputStream in = InputStream.nullInputStream();
  public OutputStream stdout = out;
  boolean terminal;
  int columns;
  public boolean interactive;
  Daemon daemon = (_, _, _) -> ExitCode.OK;

  private final Function<ConnectOptions, BlipMQ> connector;

  private Run(Function<ConnectOptions, BlipMQ> connector) {
    this.connector = connector;
  }

  public static Run with(BlipMQ broker) {
    return new Run(_ -> broker);
  }

  public static Run connecting(Function<ConnectOptions, BlipMQ> connector) {
    return new Run(connector);
  }

  public Run input(String text) {
    in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  public int exit(String... arguments) {
    return commandLine(arguments).execute(arguments);
  }

  /** Runs the command on another thread, and returns its exit code. */
  CompletableFuture<Integer> start(String... arguments) {
    return CompletableFuture.supplyAsync(() -> exit(arguments), Thread::startVirtualThread);
  }

  CommandLine commandLine(String... arguments) {
    Shell shell =
        new Shell(
            in,
            stdout,
            terminal,
            () -> columns,
            new PrintStream(err, true, StandardCharsets.UTF_8),
            interactive,
            name -> environment.get(name),
            interruption);
    return CommandLines.of(shell, connector, daemon, arguments);
  }

  public String outText() {
    return out.toString(StandardCharsets.UTF_8);
  }

  public String errText() {
    return err.toString(StandardCharsets.UTF_8);
  }
}
