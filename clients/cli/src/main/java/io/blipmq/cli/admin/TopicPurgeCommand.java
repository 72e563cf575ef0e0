package io.blipmq.cli.admin;

import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code blipmq topics purge}: deletes a topic's messages. */
@Command(
    sortOptions = false,
    name = "purge",
    description = "Deletes a topic's messages, including those that groups have not read.",
    footer = {
      "",
      "Does not ask for confirmation. Use --dry-run to see how many would be deleted.",
      "The topic, its groups and its delayed messages are kept.",
      "",
      "Examples:",
      "  blipmq topics purge orders --dry-run",
      "  blipmq topics purge orders"
    })
public final class TopicPurgeCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", paramLabel = "<topic>", description = "The topic.")
  private String topic = "";

  @Option(names = "--dry-run", description = "Only show what would be deleted.")
  private boolean dryRun;

  public TopicPurgeCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    String path = HttpApi.path("topics", topic, "purge");
    Map<String, String> parameters = dryRun ? Map.of("dry_run", "true") : Map.of();
    JsonNode purged = blipmq.api().send("POST", HttpApi.query(path, parameters));
    blipmq.found(
        purged,
        dryRun,
        "%s of topic %s %s%s"
            .formatted(
                Plural.of(purged.path("messages").asLong(), "message"),
                topic,
                dryRun ? "would be deleted" : "deleted",
                remaining(purged.path("delayed").asLong())));
    return ExitCode.OK;
  }

  private static String remaining(long delayed) {
    return delayed == 0
        ? ""
        : "; %s %s (see blipmq delayed)"
            .formatted(Plural.of(delayed, "delayed message"), delayed == 1 ? "remains" : "remain");
  }
}
