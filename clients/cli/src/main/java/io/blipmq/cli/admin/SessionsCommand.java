package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code blipmq sessions}: lists and deletes MQTT sessions. */
@Command(
    sortOptions = false,
    name = "sessions",
    synopsisSubcommandLabel = "[list|delete]",
    description = "Lists and deletes persistent MQTT sessions.",
    footer = {
      "",
      "Examples:",
      "  blipmq sessions",
      "  blipmq sessions --search sensor",
      "  blipmq sessions delete sensor-7"
    })
public final class SessionsCommand implements Callable<Integer> {
  private static final String SESSIONS = "sessions";

  private final Blipmq blipmq;

  @Mixin private SearchOption search = new SearchOption();

  public SessionsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var listing =
        new Listing(blipmq, "client", "queued", "subscriptions", "offline since", "expires");
    for (JsonNode each : blipmq.api().list(SESSIONS, search.in(HttpApi.path(SESSIONS)))) {
      listing.add(
          each,
          each.path("client").asString(),
          "%,d".formatted(each.path("queued").asLong()),
          each.path("subscriptions").size() + each.path("more_subscriptions").asInt(0),
          each.path("since").asString("connected"),
          each.path("expires").asString("-"));
    }
    listing.finish("no sessions");
    return ExitCode.OK;
  }

  @Command(
      name = "delete",
      description = "Deletes a session and its queued messages.",
      footer = {
        "",
        "If its client is connected, it is disconnected first.",
        "",
        "Example:",
        "  blipmq sessions delete sensor-7"
      })
  Integer delete(
      @Parameters(index = "0", paramLabel = "<client>", description = "The client identifier.")
          String client,
      @Mixin PrincipalOption principal,
      @Mixin DeletionOptions removal)
      throws IOException {
    String path = HttpApi.query(HttpApi.path(SESSIONS, client), principal.parameters());
    if (!removal.delete(blipmq, path, "the session of " + client)) {
      return ExitCode.OK;
    }
    blipmq.done(
        new JsonWriter().beginObject().name("client").value(client).name("deleted").value(true),
        "deleted the session of " + client);
    return ExitCode.OK;
  }
}
