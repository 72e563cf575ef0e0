package io.blipmq.cli.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.command.TextTable;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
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
      "  blipmq connections --search sensor",
      "  blipmq connections close 17"
    })
public final class ConnectionsCommand implements Callable<Integer> {
  private static final String CONNECTIONS = "connections";

  private final Blipmq blipmq;

  @Mixin private SearchOption search = new SearchOption();

  public ConnectionsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var table =
        new TextTable(
            "id", "peer", "protocol", "key", "client", "received", "sent", "buffered", "waits for");
    var listing = new Listing(blipmq, table.withOptional("sent", "received"));
    for (JsonNode each : blipmq.api().list(CONNECTIONS, search.in(HttpApi.path(CONNECTIONS)))) {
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
      footer = {
        "",
        "Examples:",
        "  blipmq connections close 17",
        "  blipmq connections close --client sensor-7"
      })
  Integer close(
      @Parameters(
              index = "0",
              arity = "0..1",
              paramLabel = "<id>",
              description = "The connection id, as shown by `blipmq connections`.")
          @Nullable Long id,
      @Option(
              names = "--client",
              paramLabel = "CLIENT",
              description = "Close the connections with this client ID instead.")
          @Nullable String client,
      @Mixin PrincipalOption principal)
      throws IOException {
    if (id == null && client != null) {
      Map<String, String> query = new TreeMap<>(principal.parameters());
      query.put("client", client);
      String path = HttpApi.query(HttpApi.path(CONNECTIONS), query);
      long closed = blipmq.api().send("DELETE", path).path("closed").asLong();
      blipmq.done(
          new JsonWriter().beginObject().name("client").value(client).name("closed").value(true),
          "closed " + Plural.of(closed, "connection") + " of " + client);
      return ExitCode.OK;
    }
    if (id == null || client != null || !principal.parameters().isEmpty()) {
      throw new BlipException.InvalidRequest(
          "give either a connection id, or --client with an optional --principal");
    }
    blipmq.api().send("DELETE", HttpApi.path(CONNECTIONS, id.toString()));
    blipmq.done(
        new JsonWriter().beginObject().name("id").value(id.longValue()).name("closed").value(true),
        "closed connection " + id);
    return ExitCode.OK;
  }
}
