package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** {@code blipmq connectors}: shows the status of bridges and webhooks. */
@Command(
    name = "connectors",
    description = "Shows the status of bridges and webhooks.",
    footer = {"", "Examples:", "  blipmq connectors", "  blipmq connectors --json | jq .sent"})
public final class ConnectorsCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  public ConnectorsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var listing =
        new Listing(blipmq, "kind", "name", "target", "sent", "received", "failed", "state");
    for (JsonNode each : blipmq.api().get(HttpApi.path("connectors")).path("connectors")) {
      listing.add(
          each,
          each.path("kind").asString(),
          each.path("name").asString(),
          each.path("target").asString(),
          each.path("sent").asLong(),
          each.path("received").asLong(),
          each.path("failed").asLong(),
          each.path("failure").asString("up") + problems(each));
    }
    listing.finish("no bridges or webhooks are configured");
    return ExitCode.OK;
  }

  /** Returns the warnings and drops of a connector in parentheses; empty if it has none. */
  private static String problems(JsonNode connector) {
    StringJoiner problems = new StringJoiner(", ", " (", ")").setEmptyValue("");
    connector.path("warnings").forEach(code -> problems.add(code.asString()));
    long dropped = connector.path("dropped").asLong(0);
    return (dropped > 0 ? problems.add(dropped + " dropped") : problems).toString();
  }
}
