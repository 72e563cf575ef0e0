package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Gap;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.cli.shell.Pipe;
import io.blipmq.cli.shell.Shell;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code blipmq sub}: prints messages as they come. */
@Command(
    sortOptions = false,
    name = "sub",
    description = "Prints messages from a topic, or from all that match a pattern.",
    footer = {
      "",
      "Without --group, the command prints new messages, or starts at the position",
      "given by --from. After a lost connection, it continues where it was, and warns",
      "on standard error if it may have missed messages.",
      "",
      "With --group, the broker remembers how far the group has read. A new group",
      "starts at the earliest message that the topic still has, or at --from; the next",
      "`sub` continues where the last one stopped. Consumers of the same group share",
      "its messages. `unsub` deletes the group.",
      "",
      "Formats: text prints the payload and a line feed. topic also prints the topic",
      "first; it is the default for patterns on a terminal. json prints one object per",
      "line, with the payload as text, or in base64 if it is not UTF-8 (see",
      "\"encoding\"). raw prints only the payloads. On a terminal, control characters are",
      "shown as \\u001b, except with raw.",
      "",
      "A message is acknowledged after it is printed. Ctrl+C prints and acknowledges",
      "the messages already received, then stops.",
      "",
      "Examples:",
      "  blipmq sub news/today",
      "  blipmq sub 'news/#' --from earliest --format json | jq .payload",
      "  blipmq sub 'flags/#' --retained",
      "  blipmq sub orders --group billing",
      "  blipmq sub orders --group billing --count 100 --wait 5s",
      "  blipmq sub orders --from time:2026-01-31T10:00:00Z",
      "  blipmq sub pictures --from earliest --count 1 --format raw > copy.jpg"
    })
public final class SubCommand implements Callable<Integer> {
  private static final Duration FOR_EVER = Duration.ofDays(365);

  private final Blipmq blipmq;

  @Parameters(
      index = "0",
      paramLabel = "<topic>",
      description =
          "A topic or pattern: + matches one level, and a final # matches all remaining"
              + " levels.")
  private String pattern = "";

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Stop after N messages; no more are fetched.")
  private long count = Long.MAX_VALUE;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Stop when no message has arrived for this long, for example 5s.")
  private Duration idleTimeout = Blipmq.UNLIMITED;

  @Option(
      names = "--group",
      paramLabel = "NAME",
      preprocessor = Converters.Literal.class,
      description = "The consumer group.")
  private @Nullable String group;

  @Option(
      names = "--from",
      paramLabel = "WHERE",
      completionCandidates = Converters.Positions.class,
      description = {
        "Where a new subscription starts: earliest, latest,",
        "offset:N or time:T, as in the examples."
      })
  private @Nullable StartPosition from;

  @Option(
      names = "--retained",
      description = "Print each topic's current value (see pub --retain) first, then changes.")
  private boolean retained;

  @Option(
      names = "--publication-order",
      description = "With --group on a pattern: keep the order of publication across topics.")
  private boolean publicationOrder;

  @Option(
      names = "--format",
      paramLabel = "text|topic|json|raw",
      description = "Output format. Default: text; with --json: json.")
  private @Nullable DeliveryFormat format;

  @Option(
      names = "--qos",
      paramLabel = "0|1",
      defaultValue = "1",
      description = "1: at least once, acknowledged. 0: at most once. Default: ${DEFAULT-VALUE}.")
  private int qos;

  @Option(
      names = "--prefetch",
      paramLabel = "N",
      description =
          "Maximum number of unacknowledged messages. Up to this many may be redelivered"
              + " if the broker or this command is killed. Default: adapts to the reader's"
              + " speed, up to "
              + SubscribeOptions.DEFAULT_PREFETCH
              + ".")
  private @Nullable Integer prefetch;

  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description = "Only matching messages, for example \"key == 'eu' && header.kind ^= 'a.'\".")
  private String filter = "";

  @Option(
      names = "--partitions",
      paramLabel = "N",
      split = ",",
      description = "Read only these partitions, for example 0,3.")
  private int[] partitions = {};

  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls the command
  private CommandSpec spec;

  private volatile boolean hasMissed;

  public SubCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Shell shell = blipmq.shell();
    shell.interruption().listenToReader();
    SubscribeOptions options = options();
    blipmq.checkWildcards(pattern);
    long printed;
    try (BlipMQ broker = blipmq.connect(Blipmq.UNLIMITED);
        Consumer consumer = subscribe(broker, options)) {
      printed = print(consumer, options);
      if (printed < count && !shell.interruption().requested() && !blipmq.isConnected()) {
        throw new CommandException(
            ExitCode.UNREACHABLE,
            "the wait ended while the broker was unreachable; it may have more messages");
      }
    } catch (BlipException e) {
      if (shell.interruption().requested()) {
        return end(0); // while it was connecting
      }
      throw e;
    } catch (IOException e) {
      if (isClosedPipe(e)) {
        return ExitCode.OK;
      }
      throw e;
    }
    return end(printed);
  }

  private long print(Consumer consumer, SubscribeOptions options)
      throws IOException, InterruptedException {
    if (consumer instanceof WorkTracker<?> tracker) {
      // Waiting for a slow reader must not count as a failed attempt, however long it takes.
      tracker.extendUpTo(FOR_EVER);
    }
    Shell shell = blipmq.shell();
    var acks = new AckBatcher(consumer, options.qos(), options.prefetch());
    try {
      return new DeliveryPrinter(consumer, acks, pace(), outputFormat(), shell)
          .receive(count, idleTimeout);
    } finally {
      // A consumer that ends without unsubscribing counts as a worker that died.
      shell.interruption().beginClosing();
    }
  }

  private Consumer subscribe(BlipMQ broker, SubscribeOptions options) {
    SubscribeOptions warning = group == null ? options.withGapListener(this::missed) : options;
    if (!blipmq.talkative()) {
      return broker.subscribe(pattern, warning);
    }
    String notice = StartNotice.of(broker, pattern, options);
    Consumer consumer = broker.subscribe(pattern, warning);
    blipmq.tell("connected to " + blipmq.connectedTo() + ": " + notice);
    return consumer;
  }

  private void missed(Gap gap) {
    if (gap.isCertain()) {
      hasMissed = true;
    }
    blipmq.warn(gap.toString());
  }

  /** Paces only a member of a group without {@code --count}, which already limits what it takes. */
  private ReaderPace pace() {
    boolean shares = group != null && count == Long.MAX_VALUE;
    Pipe pipe = shares && blipmq.shell().rawOut() instanceof Pipe out ? out : null;
    return new ReaderPace(pipe, DeliveryPrinter.BATCH, System::nanoTime);
  }

  private int end(long printed) {
    Interruption interruption = blipmq.shell().interruption();
    if (count == Long.MAX_VALUE || printed == count || interruption.withoutReader()) {
      boolean stopped = interruption.requested() || interruption.withoutReader();
      return hasMissed && !stopped ? ExitCode.FAILED : ExitCode.OK;
    }
    String got =
        String.format(Locale.ROOT, "received %d of %s", printed, Plural.plain(count, "message"));
    if (interruption.requested()) {
      throw new CommandException(interruption.exitCode(), "interrupted; " + got);
    }
    throw new CommandException(ExitCode.FAILED, got + " before the wait timed out");
  }

  private SubscribeOptions options() {
    if (count < 1) {
      throw usage("--count is " + count + "; use 1 or more");
    }
    if (prefetch != null && prefetch < 1) {
      throw usage("--prefetch is " + prefetch + "; use 1 or more");
    }
    if (retained && group != null) {
      throw usage("a group continues from its own position; omit --retained or --group");
    }
    SubscribeOptions options =
        (group == null ? SubscribeOptions.unnamed() : SubscribeOptions.group(group))
            .withQos(QoS.of(qos))
            .withLimit(count)
            .withPartitions(partitions);
    if (prefetch != null) {
      options = options.withPrefetch(prefetch);
    }
    if (!filter.isEmpty()) {
      options = options.withFilter(filter);
    }
    if (retained) {
      options = options.withRetained();
    }
    if (publicationOrder) {
      options = options.withPublicationOrder();
    }
    return from == null ? options : options.from(from);
  }

  private DeliveryFormat outputFormat() {
    if (format != null) {
      return format;
    }
    if (blipmq.json()) {
      return DeliveryFormat.JSON;
    }
    boolean severalTopics = blipmq.shell().terminal() && TopicName.isPattern(pattern);
    return severalTopics ? DeliveryFormat.TOPIC : DeliveryFormat.TEXT;
  }

  private ParameterException usage(String text) {
    return new ParameterException(spec.commandLine(), text);
  }

  /** Returns whether the reader of standard output has exited, as in {@code sub t | head -1}. */
  public static boolean isClosedPipe(IOException error) {
    String message = error.getMessage();
    return message != null && message.contains("Broken pipe");
  }
}
