package io.blipmq.cli.storage;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.tool.MessageVisitor;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code blipmq wal export}: the messages of a journal. */
@Command(
    sortOptions = false,
    name = "export",
    description = "Prints the messages of a journal as JSON, one object per line.",
    footer = {
      "",
      "The objects match those of `sub --format json`, without attempt, and with ttl_ms",
      "if the message has a time to live. A delayed message that is not due yet has a",
      "due field instead of partition and offset. Messages are sorted by offset within",
      "a partition. Messages of deleted topics are omitted. If damage has taken a",
      "topic's name, the topic is shown as # and its number.",
      "",
      "Examples:",
      "  blipmq wal export blipmq.wal > all.jsonl",
      "  blipmq wal export blipmq.wal --topic orders --unsettled-by billing",
      "  blipmq wal export old.wal --after 2030-01-31T03:00Z > newer.jsonl"
    })
public final class WalExportCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private WalFolder folder = new WalFolder();

  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "Only messages of this topic or pattern.")
  private @Nullable String topic;

  @Option(
      names = "--unsettled-by",
      paramLabel = "GROUP",
      description = "Only messages that this group has not settled.")
  private @Nullable String group;

  @Option(
      names = "--after",
      paramLabel = "TIME",
      converter = Converters.Time.class,
      description = "Only messages that the broker received after this time.")
  private @Nullable Instant after;

  public WalExportCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    String pattern = TopicName.checkPattern(topic == null ? "#" : topic);
    try (OfflineJournal journal = folder.open(blipmq);
        var out = new LineOutput(blipmq.shell().out())) {
      var damages = new WalDamages(blipmq, folder.path());
      long afterMillis = after == null ? Long.MIN_VALUE : after.toEpochMilli();
      var messages =
          new Messages(
              out, topic == null ? Optional.empty() : Optional.of(pattern), afterMillis, damages);
      journal.export(Optional.ofNullable(group), messages, Progress.NONE);
      return damages.exitCode();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** Prints messages. */
  private static final class Messages implements MessageVisitor {
    private final LineOutput out;
    private final Optional<String> pattern;
    private final long afterMillis;
    private final WalDamages damages;
    private final JsonWriter line = new JsonWriter();

    Messages(LineOutput out, Optional<String> pattern, long afterMillis, WalDamages damages) {
      this.afterMillis = afterMillis;
      this.out = out;
      this.pattern = pattern;
      this.damages = damages;
    }

    @Override
    public boolean wants(String name) {
      return pattern.isEmpty() || TopicName.matches(pattern.get(), name);
    }

    @Override
    public boolean message(String name, int partition, long offset, Message message) {
      line.clear().beginObject().name("topic").value(name);
      line.name("partition").value(partition).name("offset").value(offset);
      return print(message);
    }

    @Override
    public boolean delayed(String name, long dueMillis, Message message) {
      line.clear().beginObject().name("topic").value(name);
      line.name("due").value(Instant.ofEpochMilli(dueMillis).toString());
      return print(message);
    }

    private boolean print(Message message) {
      if (message.receivedMillis() <= afterMillis) {
        return true;
      }
      RecordJson.message(message, line);
      if (message.receivedMillis() != message.createdMillis()) {
        line.name("received").value(Instant.ofEpochMilli(message.receivedMillis()).toString());
      }
      message.readPayload(line::payload);
      out.print(line.endObject());
      return true;
    }

    @Override
    public void damage(Finding finding) {
      damages.add(finding);
    }
  }
}
