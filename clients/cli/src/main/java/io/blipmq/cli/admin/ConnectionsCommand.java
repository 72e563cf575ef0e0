package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.command.TextTable;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code blipmq connections}: lists the connections of clients, and closes one. */
@Command(
    sortOptions = false,
    name = "connections",
    synopsisSubcommandLabel = "[list|close]",
    description = "Lists and closes client connections.",
    footer = {
      "",
      "Buffered is the data that the client has not read yet. The last column shows why",
      "a connection is slow. A narrow terminal may omit received and sent.",
      "",
      "Examples:",
      "  blipmq connections",
      "  blipmq connections close 17"
    })
public final class ConnectionsCommand implements Callable<Integer> {
  private static final String CONNECTIONS = "connections";

  private final Blipmq blipmq;

  public ConnectionsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var table =
        new TextTable(
            "id", "peer", "protocol", "key", "client", "received", "sent", "buffered", "waits for");
    var listing = new Listing(blipmq, table.withOptional("sent", "received"));
    for (JsonNode each : blipmq.api().list(CONNECTIONS, HttpApi.path(CONNECTIONS))) {
      listing.add(
          each,
          each.path("id").asString(),
          each.path("peer").asString(),
          each.path("protocol").asString(),
          each.path("principal").asString(),
          each.path("client").asString(""),
          TextTable.bytes(each.path("received_bytes").asLong()),
          TextTable.bytes(each.path("sent_bytes").asLong()),
          TextTable.bytes(each.path("buffered_bytes").asLong()),
          each.path("waiting").asString(""));
    }
    listing.finish("no connections");
    return ExitCode.OK;
  }

  @Command(
      name = "close",
      description = "Closes a connection. The client is free to reconnect.",
      footer = {"", "Example:", "  blipmq connections close 17"})
  Integer close(
      @Parameters(
              index = "0",
              paramLabel = "<id>",
              description = "The connection id, as shown by `blipmq connections`.")
          long id)
      throws IOException {
    blipmq.api().send("DELETE", HttpApi.path(CONNECTIONS, Long.toString(id)));
    blipmq.done(
        new JsonWriter().beginObject().name("id").value(id).name("closed").value(true),
        "closed connection " + id);
    return ExitCode.OK;
  }
}
