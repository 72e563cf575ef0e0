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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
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
      "The offset is that of the message in its own topic. The cause is deadline,",
      "failed, rejected or worker-lost. The consumer or the broker gives the detail.",
      "Dead letters that were resent or discarded are not listed. --json includes the",
      "whole payloads and all headers.",
      "",
      "Examples:",
      "  blipmq dead-letters show orders --group billing",
      "  blipmq dead-letters show orders --group billing --json | jq .payload"
    })
public final class DeadLetterShowCommand implements Callable<Integer> {
  private static final List<String> HEADS =
      List.of("letter", "offset", "died", "payload", "attempts", "cause", "detail");
  private static final int PAYLOAD_LENGTH = 32;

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
    var table = new TextTable(row("topic", HEADS).toArray(String[]::new)).endingInText();
    var listing = new Listing(blipmq, table);
    for (String topic : lettersTopics(api)) {
      String path = HttpApi.path("topics", topic, "messages");
      Map<String, String> query = new TreeMap<>(Map.of("max", "1000", "filter", filter));
      String after = "offset:0";
      // A page in the middle may be empty, if the broker has only skipped dead letters there.
      while (!after.equals(query.put("after", after))) {
        JsonNode page = api.get(HttpApi.query(path, query));
        for (JsonNode letter : page.path("messages")) {
          add(listing, letter);
        }
        after = page.path("after").asString();
      }
    }
    listing.finish("no dead letters for " + group);
    return ExitCode.OK;
  }

  /** Builds a row. For a pattern's group, which reads several topics, it names the topic. */
  private List<String> row(String topic, List<String> cells) {
    return TopicName.isPattern(group.pattern())
        ? Stream.concat(Stream.of(topic), cells.stream()).toList()
        : cells;
  }

  private void add(Listing listing, JsonNode letter) throws IOException {
    JsonNode headers = letter.path("headers");
    String partition = headers.path("blip-dead-partition").asString("0");
    List<String> cells =
        List.of(
            letter.path("partition").asInt() + ":" + letter.path("offset").asLong(),
            (partition.equals("0") ? "" : partition + ":")
                + headers.path("blip-dead-offset").asString("-"),
            headers.path("blip-dead-time").asString("-").replaceFirst("\\.\\d+Z$", "Z"),
            payload(letter),
            headers.path("blip-dead-attempts").asString("-"),
            // Dead letters from earlier releases have only a reason.
            headers
                .path("blip-dead-cause")
                .asString(headers.path("blip-dead-reason").asString("-")),
            headers.path("blip-dead-detail").asString(""));
    listing.add(letter, row(headers.path("blip-dead-topic").asString("-"), cells).toArray());
  }

  private static String payload(JsonNode letter) {
    if (letter.path("encoding").asString("").equals("base64")) {
      return "(binary)";
    }
    String text = letter.path("payload").asString("");
    return text.codePointCount(0, text.length()) <= PAYLOAD_LENGTH
        ? text
        : text.substring(0, text.offsetByCodePoints(0, PAYLOAD_LENGTH - 3)) + "...";
  }

  /** Returns the dead-letter topics; looks them up for a pattern or an overlong name. */
  private List<String> lettersTopics(HttpApi api) {
    String usual = "$dlq/" + group.pattern() + "/" + group.name();
    if (!TopicName.isPattern(group.pattern())
        && usual.getBytes(StandardCharsets.UTF_8).length <= TopicName.MAX_BYTES) {
      return List.of(usual);
    }
    List<String> topics = new ArrayList<>();
    Map<String, String> own = Map.of("pattern", group.pattern(), "group", group.name());
    api.list("dead_letters", HttpApi.query(HttpApi.path("dead-letters"), own))
        .forEach(one -> topics.add(one.path("letters").asString()));
    return List.copyOf(topics);
  }
}
