package io.blipmq.cli.admin;

import io.blipmq.api.BlipException;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code blipmq audit}: prints the audit trail. */
@Command(
    sortOptions = false,
    name = "audit",
    description = "Shows the audit log: who changed what, over any protocol.",
    footer = {
      "",
      "Events are stored in the topic $SYS/audit, which keeps history for as long as",
      "any other topic. Your API key needs permission to read it.",
      "",
      "Examples:",
      "  blipmq audit",
      "  blipmq sub '$SYS/audit'    (to follow new events)"
    })
public final class AuditCommand implements Callable<Integer> {
  private static final String TOPIC = "$SYS/audit";

  private final Blipmq blipmq;

  public AuditCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    List<JsonNode> events;
    try {
      events = events(blipmq.api());
    } catch (BlipException.TopicNotFound e) {
      events = List.of(); // the first event creates the topic
    }
    var listing = new Listing(blipmq, "at", "who", "from", "action", "target", "detail");
    for (JsonNode each : events) {
      listing.add(
          each,
          each.path("at").asString(),
          each.path("principal").asString(),
          each.path("peer").asString(),
          each.path("action").asString(),
          each.path("target").asString(),
          each.path("detail").isEmpty() ? "" : each.path("detail").toString());
    }
    listing.finish("no changes have been recorded yet");
    return ExitCode.OK;
  }

  private static List<JsonNode> events(HttpApi api) throws IOException {
    String path = HttpApi.path("topics", TOPIC, "messages");
    List<JsonNode> events = new ArrayList<>();
    String from = "earliest";
    JsonNode page;
    do {
      page = api.get(HttpApi.query(path, Map.of("from", from, "max", "1000"))).path("messages");
      for (JsonNode message : page) {
        events.add(JsonMapper.shared().readTree(message.path("payload").asString()));
        from = "offset:" + (message.path("offset").asLong() + 1);
      }
    } while (!page.isEmpty());
    return events;
  }
}
