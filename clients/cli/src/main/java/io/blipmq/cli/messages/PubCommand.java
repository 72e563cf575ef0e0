package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Message;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Failure;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.cli.shell.Lines;
import io.blipmq.cli.shell.Shell;
import io.blipmq.cli.shell.TextInput;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code blipmq pub}: publishes an argument, standard input, or each line of either. */
@Command(
    sortOptions = false,
    name = "pub",
    description = "Publishes a message, or one message per line of a file.",
    footer = {
      "",
      "Exits when the broker has confirmed every message.",
      "",
      "With --lines, each line is one message, byte for byte: a carriage return is",
      "kept, and an empty line is an empty message. Lines keep their order. If one is",
      "refused, or you press Ctrl+C, publishing stops, and standard error reports the",
      "first unconfirmed line.",
      "",
      "With --keep-going, the command waits for the broker however long it is away.",
      "It skips a line that is too large or refused, and skips standard input once 16M",
      "are waiting and --timeout has passed. It reports each skip, and exits with 1.",
      "",
      "--text reads the input as text instead: it converts UTF-16 to UTF-8, and removes",
      "byte order marks and the carriage returns at the ends of lines.",
      "",
      "Examples:",
      "  blipmq pub news/today 'It works.'",
      "  blipmq pub orders -k 4711 -H kind=created '{\"id\":4711}'",
      "  blipmq pub flags/dark-mode on --retain",
      "  date | blipmq pub clock -",
      "  blipmq pub log --lines /var/log/syslog",
      "  blipmq pub orders --lines --text from-windows.csv",
      "  tail -F app.log | blipmq pub log --lines --qos 0 -",
      "  ./app | blipmq pub log --lines --keep-going -",
      "  blipmq pub reminder --delay 1m 'One minute is over.'",
      "  blipmq pub reminder --at 2030-01-31T09:00 'Good morning.'",
      "  blipmq pub orders --partition 3 'for partition 3'"
    })
public final class PubCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", paramLabel = "<topic>", description = "The topic, for example a/b/c.")
  private String topicName = "";

  @Parameters(
      index = "1",
      paramLabel = "<message>",
      description =
          "The message, or - to read standard input. With --lines: a file, or -. Put --"
              + " before a message that begins with -.")
  private String text = "";

  @Option(names = "--lines", description = "Publish each line of the file as a message.")
  private boolean lines;

  @Option(
      names = "--keep-going",
      description = "With --lines: outlast outages and oversized lines; see below.")
  private boolean keepGoing;

  @Option(names = "--text", description = "Read the file or standard input as text; see below.")
  private boolean asText;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      converter = Converters.Encoding.class,
      description = "Read the input as text in this encoding, for example windows-1252.")
  private @Nullable Charset encoding;

  @Mixin private MessageOptions options = new MessageOptions();

  public PubCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Shell shell = blipmq.shell();
    Message sample = options.message(new byte[0], 0, 0); // refuses bad values before it connects
    if (lines && sample.headers().get(Message.DEDUP_ID).isPresent()) {
      throw new CommandException(
          ExitCode.USAGE,
          "all lines would share one id, so only the first would be stored; omit --lines"
              + " or --dedup-id");
    }
    if (lines && options.keepsResult()) {
      throw new CommandException(
          ExitCode.USAGE, "--lines prints no ids to get the results by; omit it or --keep-result");
    }
    if (keepGoing) {
      return forwardLines();
    }
    try (InputStream source = source(shell);
        BlipMQ broker = blipmq.connect(options.timeout())) {
      Topic topic = broker.topic(topicName, options.publishOptions());
      return lines ? publishLines(topic, source) : publishOne(topic, source);
    }
  }

  private InputStream source(Shell shell) throws IOException {
    if (!lines && !text.equals("-")) {
      return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }
    InputStream bytes = text.equals("-") ? shell.in() : Files.newInputStream(Path.of(text));
    return readsText() ? new TextInput(bytes, encoding) : bytes;
  }

  private boolean readsText() {
    return asText || encoding != null;
  }

  private int publishOne(Topic topic, InputStream source) throws IOException, InterruptedException {
    byte[] payload = source.readNBytes(PublishReport.MAX_MESSAGE_BYTES + 1);
    PublishReport.checkSize("the message on standard input", payload.length);
    Message message = options.addressed(topic.name(), options.message(payload, 0, payload.length));
    Confirmation confirmation = topic.publish(message);
    new PublishReport(blipmq).confirmed(topic.name(), message, confirmation, options.keepsResult());
    return ExitCode.OK;
  }

  private int publishLines(Topic topic, InputStream source) throws IOException {
    Interruption interruption = blipmq.shell().interruption();
    var notice = new TextNotice(blipmq);
    var publisher =
        new LinePublisher(
            topic,
            line -> {
              if (!readsText()) {
                notice.check(line);
              }
              return options.addressed(
                  topic.name(), options.message(line.array(), line.start(), line.length()));
            },
            interruption);
    LinePublisher.Outcome outcome =
        publisher.publish(new Lines(source, PublishReport.MAX_MESSAGE_BYTES));
    new PublishReport(blipmq).lines(topic.name(), outcome);
    if (outcome.failure().isPresent()) {
      throw failure(outcome, outcome.failure().get());
    }
    if (interruption.requested()) {
      throw new CommandException(
          interruption.exitCode(),
          String.format(
              Locale.ROOT,
              "interrupted; all lines sent (%d) were confirmed, and line %d is the first"
                  + " that was not sent",
              outcome.confirmed(),
              outcome.sent() + 1));
    }
    return ExitCode.OK;
  }

  private int forwardLines() throws IOException {
    if (!lines) {
      throw new CommandException(ExitCode.USAGE, "--keep-going needs --lines");
    }
    var skipped = new SkippedLines(blipmq::warn);
    // A file can wait, but the program that writes to standard input should not.
    var forwarder =
        new LineForwarder(text.equals("-") ? options.timeout() : Blipmq.UNLIMITED, skipped);
    LinePublisher.Outcome outcome;
    try (InputStream source = source(blipmq.shell())) {
      forwarder.startReading(
          new Lines(source, PublishReport.MAX_MESSAGE_BYTES),
          readsText() ? _ -> {} : new TextNotice(blipmq)::check);
      try (BlipMQ broker = blipmq.connectWithoutLimit()) {
        Topic topic =
            broker.topic(topicName, options.publishOptions().withDeadline(Blipmq.UNLIMITED));
        outcome =
            forwarder.publish(line ->
                topic.publishAsync(
                    options.addressed(topic.name(), options.message(line, 0, line.length))));
      }
    }
    new PublishReport(blipmq).lines(topicName, outcome);
    String counts =
        String.format(
            Locale.ROOT,
            "%s confirmed, %,d skipped, %,d unconfirmed",
            Plural.of(outcome.confirmed(), "line"),
            skipped.count(),
            forwarder.unconfirmed());
    Interruption interruption = blipmq.shell().interruption();
    if (interruption.requested()) {
      throw new CommandException(interruption.exitCode(), "interrupted; " + counts);
    }
    if (outcome.failure().isPresent()) {
      Failure why = Failure.of(outcome.failure().get());
      throw new CommandException(
          why.exitCode(), why.text() + "; " + counts, outcome.failure().get());
    }
    if (skipped.count() > 0) {
      throw new CommandException(ExitCode.FAILED, counts);
    }
    return ExitCode.OK;
  }

  private CommandException failure(LinePublisher.Outcome outcome, Throwable reason) {
    Failure why = Failure.of(reason);
    if (outcome.firstFailed() == 0) {
      return new CommandException(
          why.exitCode(),
          why.text() + "; " + Plural.of(outcome.confirmed(), "earlier line") + " confirmed",
          reason);
    }
    long first = outcome.firstFailed();
    long later = outcome.confirmed() - (first - 1);
    String report =
        String.format(
            Locale.ROOT,
            "line %d was not confirmed: %s; the %d before it were%s; %s",
            first,
            why.text(),
            first - 1,
            later > 0 ? ", and so were " + later + " after it" : "",
            advice(first, reason));
    int exitCode =
        reason instanceof BlipException e && Failure.exitCode(e) == ExitCode.USAGE
            ? ExitCode.FAILED
            : why.exitCode();
    return new CommandException(exitCode, report, reason);
  }

  /** Says how to go on. Standard input may be a file or a pipe that cannot be read again. */
  private String advice(long line, Throwable reason) {
    String resume = "resume from that line with: tail -n +" + line;
    if (!text.equals("-")) {
      return resume;
    }
    String pipe =
        "for a live pipe, add --keep-going, which outlasts outages and skips refused lines; ";
    return (LineForwarder.outlasts(reason) ? pipe : "") + "for a file, " + resume;
  }
}
