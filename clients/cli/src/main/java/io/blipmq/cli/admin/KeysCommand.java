package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
      "Keys from the configuration are listed too, but can only be changed there.",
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
    List<JsonNode> keys = new ArrayList<>();
    blipmq.api().list(KEYS, HttpApi.path(KEYS)).forEach(keys::add);
    String[] heads = {"name", "publish", "subscribe", "watch", "manage", "from", "limits"};
    boolean limited = keys.stream().anyMatch(each -> !limits(each).equals("-"));
    int columns = limited ? heads.length : heads.length - 1;
    var listing = new Listing(blipmq, Arrays.copyOf(heads, columns));
    for (JsonNode each : keys) {
      Object[] cells = {
        each.path("name").asString(),
        patterns(each.path("publish")),
        patterns(each.path("subscribe")),
        each.path("watch").asBoolean() || each.path("manage").asBoolean() ? "yes" : "no",
        each.path("manage").asBoolean() ? "yes" : "no",
        each.path("configured").asBoolean() ? "configuration" : "added",
        limits(each)
      };
      listing.add(each, Arrays.copyOf(cells, columns));
    }
    listing.finish("no API keys: anyone can publish and read");
    return ExitCode.OK;
  }

  private static String limits(JsonNode key) {
    StringJoiner all = new StringJoiner(",").setEmptyValue("-");
    for (String name : List.of("messages_per_second", "bytes_per_second", "connections")) {
      long limit = key.path("max_" + name).asLong(0);
      if (limit > 0) {
        all.add(name.replace("_per_second", "/s") + "=" + limit);
      }
    }
    return all.toString();
  }

  private static String patterns(JsonNode list) {
    String all = list.valueStream().map(JsonNode::asString).collect(Collectors.joining(","));
    return all.isEmpty() ? "-" : all;
  }

  // style: one parameter for each option
  @Command(
      name = "add",
      description = "Adds an API key and prints it. The key is never shown again.",
      footer = {
        "",
        "The key works immediately, and survives a restart if the broker has a journal.",
        "It cannot have more permissions than the key that you use to add it.",
        "",
        "Examples:",
        "  blipmq keys add sensor-7 --publish 'sensors/7/#' --subscribe 'commands/7/#'",
        "  blipmq keys add dashboard --watch",
        "  blipmq keys add ops --manage"
      })
  Integer add(
      @Parameters(
              index = "0",
              paramLabel = "<name>",
              description = "The key's name, which appears in the log.")
          String name,
      @Option(
              names = "--publish",
              paramLabel = "PATTERN",
              description = "Topics that the key may publish to. Repeatable.")
          @Nullable List<String> publish,
      @Option(
              names = "--subscribe",
              paramLabel = "PATTERN",
              description = "Topics that the key may read. Repeatable.")
          @Nullable List<String> subscribe,
      @Option(
              names = "--group",
              paramLabel = "NAME",
              description =
                  "A group that the key may use, such as 'billing-*'. Repeatable. Default: all.")
          @Nullable List<String> groups,
      @Option(names = "--watch", description = "Allow viewing all statistics, but not payloads.")
          boolean watch,
      @Option(names = "--manage", description = "Allow managing the broker.") boolean manage,
      @Mixin KeyLimitOptions limits)
      throws IOException {
    ObjectNode key = JsonMapper.shared().createObjectNode();
    key.put("name", name).put("manage", manage).put("watch", watch);
    if (publish != null) {
      publish.forEach(key.putArray("publish")::add);
    }
    if (subscribe != null) {
      subscribe.forEach(key.putArray("subscribe")::add);
    }
    if (groups != null) {
      groups.forEach(key.putArray("groups")::add);
    }
    limits.addTo(key);
    JsonNode added = blipmq.api().post(HttpApi.path(KEYS), key);
    blipmq.found(added, true, added.path("key").asString());
    if (added.path("until_restart").asBoolean()) {
      blipmq.tell("the broker has no journal, so this key will be lost when it stops");
    }
    return ExitCode.OK;
  }

  @Command(
      name = "revoke",
      description = "Revokes a key created with `keys add`, and closes its connections.",
      footer = {"", "Example:", "  blipmq keys revoke sensor-7"})
  Integer revoke(
      @Parameters(index = "0", paramLabel = "<name>", description = "The key's name.") String name)
      throws IOException {
    blipmq.api().send("DELETE", HttpApi.path(KEYS, name));
    blipmq.done(
        new JsonWriter().beginObject().name("name").value(name).name("revoked").value(true),
        "revoked API key " + name);
    return ExitCode.OK;
  }

  @Command(
      name = "check",
      description = "Checks whether an API key permits an action.",
      footer = {
        "",
        "Examples:",
        "  blipmq keys check sensor-7 publish sensors/7/temperature",
        "  blipmq keys check ops manage"
      })
  Integer check(
      @Parameters(index = "0", paramLabel = "<name>", description = "The key's name.") String name,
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
              description = "The topic. For subscribe, it may be a pattern.")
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
