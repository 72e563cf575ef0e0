package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code blipmq settings}: shows the broker's effective configuration. */
@Command(
    sortOptions = false,
    name = "settings",
    description = "Shows the broker's settings, and where each comes from.",
    footer = {
      "",
      "Without --all, it omits settings that are at their defaults.",
      "",
      "Examples:",
      "  blipmq settings",
      "  blipmq settings --all --json | jq -r .description"
    })
public final class SettingsCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Option(names = "--all", description = "Include settings that are at their defaults.")
  private boolean all;

  public SettingsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var listing = new Listing(blipmq, "key", "value", "default", "from");
    for (JsonNode each : blipmq.api().get(HttpApi.path("settings")).path("settings")) {
      String source = each.path("source").asString();
      if (all || !source.equals("default")) {
        listing.add(
            each,
            each.path("key").asString(),
            each.path("value").asString(),
            each.path("default").asString(),
            each.path("origin").asString(source));
      }
    }
    listing.finish("all settings are at their defaults; --all shows them");
    return ExitCode.OK;
  }
}
