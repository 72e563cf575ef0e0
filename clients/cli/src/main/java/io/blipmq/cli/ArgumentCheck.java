package io.blipmq.cli;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Warns of arguments that are valid, but probably do not mean what was intended. Stateless. */
final class ArgumentCheck {
  /** A script runs these for each message, and would get the same warning each time. */
  private static final Set<String> PUBLISHING = Set.of("pub", "pubfile", "request");

  private ArgumentCheck() {}

  static void run(ParseResult parsed, Blipmq blipmq) {
    for (ParseResult level = parsed; level != null; level = level.subcommand()) {
      boolean publishes = PUBLISHING.contains(level.commandSpec().name());
      if (blipmq.talkative() || !publishes) {
        level.matchedOptionsSet().forEach(option -> checkUnit(option, publishes, blipmq));
      }
    }
    String address = blipmq.address();
    if (DirectStart.isPort(address)) {
      blipmq.hint(
          "the address %s is read as a host; for a port, write 127.0.0.1:%s"
              .formatted(address, address));
    }
  }

  private static void checkUnit(OptionSpec option, boolean publishes, Blipmq blipmq) {
    if (Arrays.stream(option.converters()).noneMatch(Converters.Millis.class::isInstance)) {
      return;
    }
    String typed = option.originalStringValues().getLast();
    long millis = option.<Duration>getValue().toMillis();
    boolean isUsualTtl = publishes && option.longestName().equals("--ttl") && millis >= 1_000;
    if (millis > 0 && !isUsualTtl && typed.matches("[^\\p{L}:]+")) {
      blipmq.hint(
          "%s %s is read as milliseconds; write the unit, as in %dms, 30s, 12h or 7d"
              .formatted(option.longestName(), typed, millis));
    }
  }
}
