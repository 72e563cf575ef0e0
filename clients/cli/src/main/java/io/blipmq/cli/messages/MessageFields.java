package io.blipmq.cli.messages;

import io.blipmq.api.Message;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for a message's key, headers and time to live, to publish or to schedule it. */
public final class MessageFields {
  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      preprocessor = Converters.Literal.class,
      description = "Messages with the same key go to the same partition, in order.")
  private @Nullable String key;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "NAME=VALUE",
      preprocessor = Converters.Literal.class,
      description = "A header; repeat the option for several.")
  private List<String> headers = new ArrayList<>();

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      preprocessor = Converters.MessageTtl.class,
      description = "Time to live: 30s, 5m, 12h, 7d. An expired message is not delivered.")
  private Duration ttl = Duration.ZERO;

  private @Nullable Map<String, String> parsedHeaders;

  /** Starts a message with these fields and a part of an array, which is not copied. */
  public Message.Builder builder(byte[] array, int start, int length) {
    Message.Builder builder =
        Message.builder(array, start, length).ttlMillis(ttl.toMillis()).key(key);
    headers().forEach(builder::header);
    return builder;
  }

  /** The headers by name; of two with one name, the later one counts. */
  private Map<String, String> headers() {
    if (parsedHeaders == null) {
      parsedHeaders = new LinkedHashMap<>();
      for (String header : headers) {
        String[] parts = header.split("=", 2);
        if (parts.length < 2) {
          throw new CommandException(
              ExitCode.USAGE, "--header should be in KEY=VALUE format but was " + header);
        }
        parsedHeaders.put(parts[0], parts[1]);
      }
    }
    return parsedHeaders;
  }
}
