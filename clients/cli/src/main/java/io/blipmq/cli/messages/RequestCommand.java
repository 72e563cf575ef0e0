package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code blipmq request}: publishes a request and prints the first reply. */
@Command(
    sortOptions = false,
    name = "request",
    description = "Publishes a request and prints the first reply.",
    footer = {
      "",
      "The request expires with the timeout. If no reply arrives, the exit code is 1,",
      "and the error says whether the topic had a consumer, if the API key may know.",
      "",
      "Examples:",
      "  blipmq request stock hats",
      "  blipmq request thumbnails - --timeout 1m --json < picture.jpg"
    })
public final class RequestCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", paramLabel = "<topic>", description = "The topic, for example a/b/c.")
  private String topic = "";

  @Parameters(
      index = "1",
      paramLabel = "<message>",
      description = "The request, or - to read standard input.")
  private String text = "";

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "5s",
      description = "How long to wait for the reply. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ZERO;

  @Option(
      names = "--reply-topic",
      paramLabel = "TOPIC",
      defaultValue = Requester.DEFAULT_INBOX,
      description = "The topic for the reply. Default: ${DEFAULT-VALUE}.")
  private String replyTopic = "";

  @Mixin private MessageFields fields = new MessageFields();

  public RequestCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (timeout.isZero()) {
      throw new CommandException(ExitCode.USAGE, "--timeout is 0; use for example 5s");
    }
    byte[] payload =
        text.equals("-")
            ? blipmq.shell().in().readNBytes(PublishReport.MAX_MESSAGE_BYTES + 1)
            : text.getBytes(StandardCharsets.UTF_8);
    PublishReport.checkSize("the request on standard input", payload.length);
    Delivery reply = request(fields.builder(payload, 0, payload.length).build());
    DeliveryFormat format = blipmq.json() ? DeliveryFormat.JSON : DeliveryFormat.TEXT;
    format.write(reply, new JsonWriter(), blipmq.shell().out());
    return ExitCode.OK;
  }

  private Delivery request(Message message) throws InterruptedException {
    try (BlipMQ broker = blipmq.connect(timeout);
        Requester requester = broker.requester(replyTopic)) {
      try {
        return requester.request(topic, message, timeout);
      } catch (BlipException.TimedOut e) {
        throw new CommandException(ExitCode.FAILED, e.getMessage() + consumers(broker), e);
      }
    }
  }

  /** Describes the topic's consumers. The requester's own message covers a topic without any. */
  private String consumers(BlipMQ broker) {
    try {
      long count =
          broker.topics().describe(topic).subscriptions().stream()
              .mapToLong(SubscriptionStats::consumers)
              .sum();
      return count == 0 ? "" : ", although the topic has " + Plural.of(count, "consumer");
    } catch (BlipException e) {
      return ""; // the key may not watch the broker, or the connection is lost
    }
  }
}
