package io.blipmq.cli.admin;

import io.blipmq.api.internal.ShellCommand;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code blipmq dead-letters}: lists which groups have given up on messages. */
@Command(
    sortOptions = false,
    name = "dead-letters",
    synopsisSubcommandLabel = "[list|show|resend|discard]",
    description = "Lists, resends and discards messages that groups gave up on.",
    footer = {
      "",
      "Dead letters are stored in the topic $dlq/<topic>/<group>. Their headers record",
      "why and when each message failed, and after how many attempts.",
      "",
      "Examples:",
      "  blipmq dead-letters",
      "  blipmq dead-letters show orders --group billing",
      "  blipmq dead-letters resend orders --group billing --letter 0:17",
      "  blipmq dead-letters resend 'orders/#' --group shipping"
    })
public final class DeadLettersCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Option(
      names = "--by-topic",
      description = "List a group on a pattern once for each topic, instead of its totals.")
  private boolean byTopic;

  public DeadLettersCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var listing = new Listing(blipmq, "topic", "group", "letters", "oldest", "reasons");
    String example = "";
    String path = HttpApi.path("dead-letters");
    String query = byTopic ? path : HttpApi.query(path, Map.of("totals", "true"));
    for (JsonNode one : blipmq.api().list("dead_letters", query)) {
      example =
          ShellCommand.of("blipmq dead-letters show")
              .argument(one.path("topic").asString())
              .option("--group", one.path("group").asString())
              .toString();
      listing.add(
          one,
          one.path("topic").asString(),
          one.path("group").asString(),
          "%,d".formatted(one.path("count").asLong()),
          one.path("oldest").asString("-").replaceFirst("\\.\\d+Z$", "Z"),
          one.path("reasons")
              .valueStream()
              .map(reason -> reason.path("reason").asString())
              .collect(Collectors.joining(", ")));
    }
    listing.finish("no dead letters");
    if (!example.isEmpty() && !blipmq.json()) {
      blipmq.tell("to see why each one failed: " + example);
    }
    return ExitCode.OK;
  }

  @Command(
      name = "resend",
      description = "Redelivers dead letters to their group: all of them, or a selection.",
      footer = {
        "",
        "Examples:",
        "  blipmq dead-letters resend orders --group billing --letter 0:17 --letter 0:18",
        "  blipmq dead-letters resend orders --group billing --filter \"key == 'eu'\""
      })
  Integer resend(@Mixin LetterOptions letters) throws IOException {
    letters.deal(blipmq, "resend", "resent");
    return ExitCode.OK;
  }

  @Command(
      name = "discard",
      description = "Discards dead letters: all of them, or a selection.",
      footer = {
        "",
        "Does not ask for confirmation. Use --dry-run to see how many are affected.",
        "",
        "Example:",
        "  blipmq dead-letters discard orders --group billing --dry-run"
      })
  Integer discard(@Mixin LetterOptions letters) throws IOException {
    letters.deal(blipmq, "discard", "discarded");
    return ExitCode.OK;
  }
}
