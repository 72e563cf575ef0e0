package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import io.blipmq.cli.host.Host;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Failure;
import io.blipmq.cli.shell.Shell;
import io.blipmq.server.ServerMain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** The entry point of the {@code blipmq} command. */
public final class Main {
  private Main() {}

  /** Runs one command and exits with its code; docs/cli.md lists the codes. */
  public static void main(String... arguments) {
    System.exit(Boolean.getBoolean("blipmq.training") ? Training.run(arguments) : run(arguments));
  }

  static int run(String... arguments) {
    // Numbers in output, files and protocols have the same digits and separators in every locale.
    Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
    Host.configure();
    Shell shell = Shell.ofProcess();
    if (isGarbled(arguments)) {
      Failure.usage(
              "an argument or the locale is not UTF-8; set LC_ALL=C.UTF-8, or publish binary"
                  + " data with pubfile or from standard input with -")
          .print(shell.err(), false);
      return ExitCode.USAGE;
    }
    StderrLogging.use(arguments);
    // Netty's flight recorder events take a tenth of a second to load, and nobody records them.
    System.setProperty("io.netty.jfr.enabled", "false");
    // Buffer leak detection belongs in tests; here it would add a sixteenth to the work.
    System.getProperties().putIfAbsent("io.netty.leakDetection.level", "disabled");
    // Otherwise Netty derives channel ids from a hardware address, and warns if there is none.
    byte[] machine = new byte[8];
    ThreadLocalRandom.current().nextBytes(machine);
    System.getProperties()
        .putIfAbsent("io.netty.machineId", HexFormat.ofDelimiter(":").formatHex(machine));
    Daemon daemon =
        (config, settings, checkOnly) ->
            checkOnly
                ? ServerMain.check(config, System.getenv(), settings)
                : ServerMain.run(config, System.getenv(), settings);
    Optional<DirectStart> start = DirectStart.of(arguments);
    // Picocli would look for Groovy, and load java.sql and java.time for converters that we
    // replace.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.sql.*,java.time.*");
    return start.isPresent()
        ? daemon.run(start.get().config(), start.get().settings(), start.get().checkOnly())
        : CommandLines.of(shell, BlipMQ::connect, daemon, arguments).execute(arguments);
  }

  /** Whether an argument was not decodable. Java substitutes U+FFFD, which may also be genuine. */
  private static boolean isGarbled(String... arguments) {
    if (List.of(arguments).stream().noneMatch(argument -> argument.indexOf('\uFFFD') >= 0)) {
      return false;
    }
    try {
      String typed = Files.readString(Path.of("/proc/self/cmdline"));
      return !typed.endsWith(String.join("\0", arguments) + "\0");
    } catch (IOException e) {
      return true; // not UTF-8, or no way to tell
    }
  }
}
