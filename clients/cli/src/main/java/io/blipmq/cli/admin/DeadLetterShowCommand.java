package io.blipmq.cli.admin;

import io.blipmq.api.TopicName;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.GroupOptions;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.command.TextTable;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code blipmq dead-letters show}: lists a group's dead letters with their causes. */
@Command(
    sortOptions = false,
    name = "show",
    description = "Lists the dead letters of a group, and why each one failed.",
    footer = {
      "",
      "The cause is deadline, failed, rejected or worker-lost. The detail comes from",
      "the worker or the broker. Dead letters that were resent or discarded are not",
      "listed. --json also includes the payloads and all headers.",
      "",
      "Examples:",
      "  blipmq dead-letters show orders --group billing",
      "  blipmq dead-letters show orders --group billing --json | jq .payload"
    })
public final class DeadLetterShowCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private GroupOptions group = new GroupOptions();

  @Option(
      names = "--filter",
      paramLabel = "FILTER",
      description = "Only dead letters that match this filter, for example header.kind == 'a'.")
  private String filter = "";

  public DeadLetterShowCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    HttpApi api = blipmq.api();
    String path = HttpApi.path("topics", lettersTopic(api), "messages");
    var table = new TextTable("letter", "died", "attempts", "cause", "detail").endingInText();
    var listing = new Listing(blipmq, table);
    Map<String, String> query = new TreeMap<>(Map.of("max", "1000", "filter", filter));
    String after = "offset:0";
    // A page may be empty in the middle, where the broker has only skipped letters.
    while (!after.equals(query.put("after", after))) {
      JsonNode page = api.get(HttpApi.query(path, query));
      for (JsonNode letter : page.path("messages")) {
        add(listing, letter);
      }
      after = page.path("after").asString();
    }
    listing.finish("no dead letters for " + group);
    return ExitCode.OK;
  }

  private static void add(Listing listing, JsonNode letter) throws IOException {
    JsonNode headers = letter.path("headers");
    listing.add(
        letter,
        letter.path("partition").asInt() + ":" + letter.path("offset").asLong(),
        headers.path("blip-dead-time").asString("-"),
        headers.path("blip-dead-attempts").asString("-"),
        // Letters of earlier releases have only a reason.
        headers.path("blip-dead-cause").asString(headers.path("blip-dead-reason").asString("-")),
        headers.path("blip-dead-detail").asString(""));
  }

  /** The broker chooses another name where the usual one would be too long. */
  private String lettersTopic(HttpApi api) {
    String usual = "$dlq/" + group.pattern() + "/" + group.name();
    if (usual.getBytes(StandardCharsets.UTF_8).length > TopicName.MAX_BYTES) {
      for (JsonNode one : api.list("dead_letters", HttpApi.path("dead-letters"))) {
        if (one.path("topic").asString().equals(group.pattern())
            && one.path("group").asString().equals(group.name())) {
          return one.path("letters").asString();
        }
      }
    }
    return usual;
  }
}
