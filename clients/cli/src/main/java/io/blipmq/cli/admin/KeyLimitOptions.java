package io.blipmq.cli.admin;

import io.blipmq.cli.command.Converters;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/** The options of {@code blipmq keys add} that limit a key, and name it in its messages. */
final class KeyLimitOptions {
  @Option(
      names = "--max-messages-per-second",
      paramLabel = "N",
      description = "Slow the key's publishers above this rate.")
  private @Nullable Long messages;

  @Option(
      names = "--max-bytes-per-second",
      paramLabel = "SIZE",
      converter = Converters.Bytes.class,
      description = "Slow them above this many bytes a second.")
  private @Nullable Long bytes;

  @Option(
      names = "--max-connections",
      paramLabel = "N",
      description = "Refuse further connections of the key.")
  private @Nullable Long connections;

  @Option(
      names = "--add-sender",
      description = "Put the key's name into each message's header blip-sender.")
  private boolean sender;

  /** Adds the options that were given to a request. */
  void addTo(ObjectNode key) {
    if (messages != null) {
      key.put("max_messages_per_second", messages);
    }
    if (bytes != null) {
      key.put("max_bytes_per_second", bytes);
    }
    if (connections != null) {
      key.put("max_connections", connections);
    }
    if (sender) {
      key.put("add_sender", true);
    }
  }
}
