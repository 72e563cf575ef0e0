package io.blipmq.cli.admin;

import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.command.TextTable;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import io.blipmq.wire.Operations;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code blipmq bans}: lists, adds and removes bans. */
@Command(
    sortOptions = false,
    name = "bans",
    synopsisSubcommandLabel = "[list|add|remove]",
    description = "Lists, adds and removes bans, which shut logins out.",
    footer = {
      "",
      "Examples:",
      "  blipmq bans",
      "  blipmq bans add user:anna --for 1h",
      "  blipmq bans remove user:anna"
    })
public final class BansCommand implements Callable<Integer> {
  private static final String BANS = "bans";
  private static final String LOGIN =
      "user:NAME, cert:NAME, jwt:ISSUER#SUBJECT, claim:NAME=VALUE or the name of an API key.";

  private final Blipmq blipmq;

  public BansCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var table = new TextTable("login", "since", "until", "reason").endingInText();
    var listing = new Listing(blipmq, table);
    for (JsonNode each : blipmq.api().list(BANS, HttpApi.path(BANS))) {
      listing.add(
          each,
          each.path("login").asString(),
          each.path("since").asString(),
          each.path("until").asString("-"),
          each.path("reason").asString());
    }
    listing.finish("no bans");
    return ExitCode.OK;
  }

  @Command(
      name = "add",
      description = "Bans a login, and closes its connections. Its sessions keep their messages.",
      footer = {
        "",
        "A new ban replaces the login's earlier ban, with its duration and reason.",
        "",
        "Examples:",
        "  blipmq bans add cert:pump-7 --for 1h --reason flooding",
        "  blipmq bans add claim:tenant=acme"
      })
  Integer add(
      @Parameters(index = "0", paramLabel = "<login>", description = LOGIN) String login,
      @Option(
              names = "--for",
              paramLabel = "DURATION",
              description = "How long the ban lasts. Default: until it is removed.")
          @Nullable Duration duration,
      @Option(
              names = "--reason",
              paramLabel = "TEXT",
              description = "A note for the list of bans and the audit trail.")
          @Nullable String reason)
      throws IOException {
    Map<String, String> query = new TreeMap<>();
    if (duration != null) {
      query.put("duration_ms", Long.toString(duration.toMillis()));
    }
    if (reason != null) {
      query.put("reason", reason);
    }
    JsonNode ban = blipmq.api().send("PUT", HttpApi.query(HttpApi.path(BANS, login), query));
    String until = ban.has("until") ? " until " + ban.path("until").asString() : "";
    String replaced = ban.path("replaced").asBoolean() ? ", replacing its earlier ban" : "";
    long closed = ban.path("closed").asLong();
    String words =
        "banned " + login + until + replaced + "; closed " + Plural.of(closed, "connection");
    if (closed == 0 && !blipmq.json()) {
      // The broker cannot check a subject or a claim, so this is the only sign of a typo.
      blipmq.warn(words);
    } else {
      blipmq.found(ban, false, words);
    }
    return ExitCode.OK;
  }

  @Command(
      name = "remove",
      description = "Lifts a ban.",
      footer = {"", "Example:", "  blipmq bans remove cert:pump-7"})
  Integer remove(@Parameters(index = "0", paramLabel = "<login>", description = LOGIN) String login)
      throws IOException {
    blipmq.api().call(Operations.REMOVE_BAN, login);
    blipmq.done(
        new JsonWriter().beginObject().name("login").value(login).name("removed").value(true),
        "removed the ban of " + login);
    return ExitCode.OK;
  }
}
