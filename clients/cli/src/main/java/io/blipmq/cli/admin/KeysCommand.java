package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** {@code blipmq keys}: lists API keys, adds and revokes them, and says what they permit. */
@Command(
    sortOptions = false,
    name = "keys",
    synopsisSubcommandLabel = "[list|add|revoke|check]",
    description = "Lists, adds and revokes API keys.",
    footer = {
      "",
      "Keys of the broker's configuration are listed, and can only be changed there.",
      "",
      "Examples:",
      "  blipmq keys",
      "  blipmq keys add sensor-7 --publish 'sensors/7/#'",
      "  blipmq keys check sensor-7 publish sensors/7/temperature"
    })
public final class KeysCommand implements Callable<Integer> {
  private static final String KEYS = "keys";

  private final Blipmq blipmq;

  public KeysCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var listing = new Listing(blipmq, "name", "publish", "subscribe", "watch", "manage", "from");
    for (JsonNode each : blipmq.api().list(KEYS, HttpApi.path(KEYS))) {
      listing.add(
          each,
          each.path("name").asString(),
          patterns(each.path("publish")),
          patterns(each.path("subscribe")),
          each.path("watch").asBoolean() || each.path("manage").asBoolean() ? "yes" : "no",
          each.path("manage").asBoolean() ? "yes" : "no",
          each.path("configured").asBoolean() ? "configuration" : "added");
    }
    listing.finish("no API keys: everybody may publish and read");
    return ExitCode.OK;
  }

  private static String patterns(JsonNode list) {
    String all = list.valueStream().map(JsonNode::asString).collect(Collectors.joining(","));
    return all.isEmpty() ? "-" : all;
  }

  @Command(
      name = "add",
      description = "Adds an API key, and prints it this once.",
      footer = {
        "",
        "It can be used at once, and after a restart if the broker has a journal. It",
        "permits no more than the key that you use yourself.",
        "",
        "Examples:",
        "  blipmq keys add sensor-7 --publish 'sensors/7/#' --subscribe 'commands/7/#'",
        "  blipmq keys add dashboard --watch",
        "  blipmq keys add ops --manage"
      })
  Integer add(
      @Parameters(index = "0", paramLabel = "<name>", description = "What it is called in the log.")
          String name,
      @Option(
              names = "--publish",
              paramLabel = "PATTERN",
              description = "Topics to publish to; may be given many times.")
          @Nullable List<String> publish,
      @Option(
              names = "--subscribe",
              paramLabel = "PATTERN",
              description = "Topics to read; may be given many times.")
          @Nullable List<String> subscribe,
      @Option(names = "--watch", description = "Whether it may see all figures, but no payloads.")
          boolean watch,
      @Option(names = "--manage", description = "Whether it may manage the broker.") boolean manage)
      throws IOException {
    ObjectNode key = JsonMapper.shared().createObjectNode();
    key.put("name", name).put("manage", manage);
    if (watch) {
      key.put("watch", true); // an older broker would refuse the member
    }
    if (publish != null) {
      publish.forEach(key.putArray("publish")::add);
    }
    if (subscribe != null) {
      subscribe.forEach(key.putArray("subscribe")::add);
    }
    JsonNode added = blipmq.api().post(HttpApi.path(KEYS), key);
    blipmq.found(added, true, added.path("key").asString());
    if (added.path("until_restart").asBoolean()) {
      blipmq.tell("the broker has no journal: it forgets this key when it stops");
    }
    return ExitCode.OK;
  }

  @Command(
      name = "revoke",
      description = "Revokes an added API key, and closes the connections that use it.",
      footer = {"", "Example:", "  blipmq keys revoke sensor-7"})
  Integer revoke(
      @Parameters(index = "0", paramLabel = "<name>", description = "Its name.") String name)
      throws IOException {
    blipmq.api().send("DELETE", HttpApi.path(KEYS, name));
    blipmq.done(
        new JsonWriter().beginObject().name("name").value(name).name("revoked").value(true),
        "API key " + name + " is revoked");
    return ExitCode.OK;
  }

  @Command(
      name = "check",
      description = "Says whether an API key permits something.",
      footer = {
        "",
        "Examples:",
        "  blipmq keys check sensor-7 publish sensors/7/temperature",
        "  blipmq keys check ops manage"
      })
  Integer check(
      @Parameters(index = "0", paramLabel = "<name>", description = "Its name.") String name,
      @Parameters(
              index = "1",
              paramLabel = "<action>",
              description = "publish, subscribe, watch or manage.")
          String action,
      @Parameters(
              index = "2",
              arity = "0..1",
              defaultValue = "",
              paramLabel = "<topic>",
              description = "The topic, or where it is read a pattern.")
          String topic)
      throws IOException {
    JsonNode verdict =
        blipmq
            .api()
            .get(
                HttpApi.query(
                    HttpApi.path(KEYS, name, "check"), Map.of("action", action, "topic", topic)));
    blipmq.found(
        verdict,
        true,
        (verdict.path("allowed").asBoolean() ? "yes: " : "no: ")
            + verdict.path("because").asString());
    return ExitCode.OK;
  }
}
