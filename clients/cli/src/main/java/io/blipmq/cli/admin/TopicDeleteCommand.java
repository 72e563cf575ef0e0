package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code blipmq topics delete}: deletes a topic. */
@Command(
    sortOptions = false,
    name = "delete",
    description = "Deletes a topic with its messages.",
    footer = {
      "",
      "The topic's groups are deleted too, but those of a pattern topic remain.",
      "",
      "Does not ask for confirmation. Publishing to the same name again creates a new",
      "topic.",
      "",
      "Examples:",
      "  blipmq topics delete orders --dry-run",
      "  blipmq topics delete orders"
    })
public final class TopicDeleteCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", paramLabel = "<topic>", description = "The topic.")
  private String topic = "";

  @Mixin private DeletionOptions removal = new DeletionOptions();

  public TopicDeleteCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    if (!removal.isGiven()) {
      try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
        broker.topics().delete(topic);
      }
    } else if (!removal.delete(blipmq, HttpApi.path("topics", topic), "topic " + topic)) {
      return ExitCode.OK;
    }
    blipmq.done(
        new JsonWriter().beginObject().name("topic").value(topic).name("deleted").value(true),
        "deleted topic " + topic);
    return ExitCode.OK;
  }
}
