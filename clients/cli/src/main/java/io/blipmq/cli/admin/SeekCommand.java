package io.blipmq.cli.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.command.GroupOptions;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** {@code blipmq seek}: moves a named subscription. */
@Command(
    sortOptions = false,
    name = "seek",
    description = "Moves a group back to replay messages, or forward to skip them.",
    footer = {
      "",
      "Messages before the new position count as settled; messages from it onward count",
      "as unsettled. This applies to all consumers of the group. `committed` redelivers",
      "messages that were delivered but not acknowledged. How far back you can go",
      "depends on the topic's retention.",
      "",
      "Examples:",
      "  blipmq seek orders --group billing --to time:2026-01-31T10:00:00Z",
      "  blipmq seek orders --group billing --to latest"
    })
public final class SeekCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private GroupOptions group = new GroupOptions();

  @Option(
      names = "--to",
      required = true,
      paramLabel = "WHERE",
      completionCandidates = Converters.Positions.class,
      description = "earliest, latest, committed, offset:N or time:T.")
  private StartPosition to = new StartPosition.LastCommitted();

  @Option(
      names = "--dry-run",
      description = "Only show how many messages would be redelivered or skipped.")
  private boolean dryRun;

  public SeekCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    if (dryRun) {
      preview();
      return ExitCode.OK;
    }
    try {
      move();
    } catch (BlipException.NotPermitted e) {
      // This key may not list groups. Over HTTP, a seek needs only the permission to read.
      blipmq.api().post(group.path("seek"), position());
    }
    blipmq.done(group.json().name("moved").value(true), "moved " + group);
    return ExitCode.OK;
  }

  private void move() {
    // With a prefetch of 0, this consumer receives none of the group's messages.
    SubscribeOptions options = SubscribeOptions.group(group.name()).withPrefetch(0);
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      // Check first, because subscribing would create a missing group.
      if (!GroupOptions.exists(broker, group.pattern(), group.name())) {
        throw new BlipException.SubscriptionNotFound(
            "there is no " + group + "; " + advice(broker));
      }
      try (Consumer consumer = broker.subscribe(group.pattern(), options)) {
        consumer.seek(to).join();
      } catch (CompletionException e) {
        if (e.getCause() instanceof BlipException refused) {
          throw refused;
        }
        throw e;
      }
    }
  }

  /** A pattern's group is listed under each of its topics, but a seek moves it in all of them. */
  private String advice(BlipMQ broker) {
    List<SubscriptionStats> readers =
        TopicName.isPattern(group.pattern())
            ? List.of()
            : broker.topics().describe(group.pattern()).subscriptions();
    return readers.stream()
        .filter(one -> one.name().equals(group.name()) && !one.pattern().isEmpty())
        .map(one ->
            "that group reads the pattern %s, so name the pattern to move it in all its topics"
                .formatted(one.pattern()))
        .findFirst()
        .orElse("see: blipmq stats");
  }

  private ObjectNode position() {
    return JsonNodeFactory.instance.objectNode().put("from", to.text());
  }

  private void preview() throws IOException {
    JsonNode found =
        blipmq.api().post(HttpApi.query(group.path("seek"), Map.of("dry_run", "true")), position());
    String from =
        found
            .path("from")
            .valueStream()
            .filter(JsonNode::isString)
            .map(JsonNode::asString)
            .min(Comparator.naturalOrder())
            .map(time -> ", starting at " + time)
            .orElse("");
    blipmq.found(
        found,
        true,
        "%s would be redelivered and %,d skipped%s"
            .formatted(
                Plural.of(found.path("again").asLong(), "message"),
                found.path("skipped").asLong(),
                from));
  }
}
