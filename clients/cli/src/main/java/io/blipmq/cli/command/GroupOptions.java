package io.blipmq.cli.command;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.TopicName;
import io.blipmq.wire.JsonWriter;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The named subscription that a command works on. */
public final class GroupOptions {
  @Parameters(
      index = "0",
      paramLabel = "<topic>",
      description = "The topic or pattern, exactly as given to sub.")
  private String pattern = "";

  @Option(
      names = "--group",
      required = true,
      paramLabel = "NAME",
      preprocessor = Converters.Literal.class,
      description = "The consumer group.")
  private String name = "";

  public String pattern() {
    return pattern;
  }

  public String name() {
    return name;
  }

  /**
   * Returns whether the group exists.
   *
   * @throws BlipException.TopicNotFound if the topic does not exist
   */
  public static boolean exists(BlipMQ broker, String pattern, String name) {
    if (TopicName.isPattern(pattern)) {
      try {
        var ignored = broker.topics().groupSettings(pattern, name);
        return true;
      } catch (BlipException.SubscriptionNotFound missing) {
        return false;
      }
    }
    return broker.topics().describe(pattern).subscriptions().stream()
        .anyMatch(one -> one.name().equals(name) && one.pattern().equals(pattern));
  }

  @Override
  public String toString() {
    return "group " + name + " of " + pattern;
  }

  /** Returns a path of the HTTP API below this group. */
  public String path(String... segments) {
    return Stream.of(segments)
        .collect(
            Collectors.joining("/", HttpApi.path("topics", pattern, "groups", name) + "/", ""));
  }

  /** Begins a JSON object with the topic and the group. */
  public JsonWriter json() {
    return new JsonWriter().beginObject().name("topic").value(pattern).name("group").value(name);
  }
}
