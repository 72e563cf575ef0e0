package io.blipmq.cli;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Version;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code blipmq version}: prints the same text as {@code --version}. */
@Command(
    name = "version",
    description = "Prints the version of this command.",
    footer = {"", "Example:", "  blipmq version"})
final class VersionCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  VersionCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    String version = new Version().getVersion()[0] + "\n";
    blipmq.shell().out().write(version.getBytes(StandardCharsets.UTF_8));
    return ExitCode.OK;
  }
}
