package io.blipmq.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code blipmq start}: runs the broker in the foreground. The global options are meant for
 * clients, so this command maps each one to a broker setting or refuses it.
 */
@Command(
    sortOptions = false,
    name = "start",
    description = "Starts the broker in the foreground.",
    footer = {
      "",
      "Without a configuration file, the broker listens on 127.0.0.1:7878 and keeps its",
      "journal in blipmq.wal in the current directory. Environment variables (PORT,",
      "WAL_PATH, and BLIPMQ_<TABLE>_<KEY> for every key) override the file.",
      "BLIPMQ_CONFIG sets the file if --config is not given.",
      "",
      "Ctrl+C or SIGTERM stops the broker cleanly; a second one stops it immediately.",
      "",
      "Examples:",
      "  blipmq start",
      "  blipmq start --port 7900",
      "  blipmq start --config blipmq.toml --check",
      "  BLIPMQ_ALLOWED_API_KEYS=dev-key-1 blipmq start --addr 0.0.0.0"
    })
final class StartCommand implements Callable<Integer> {
  private static final Map<String, String> DESCRIPTIONS =
      Map.of(
          "--addr", "The address to listen on. Default: 127.0.0.1:7878.",
          "--json", "Log in JSON, one object per line.",
          "--debug", "Enable debug logging.",
          "--help", "Show this help message and exit.");

  private static final String KEYS =
      "set allowed_api_keys in the configuration, or BLIPMQ_ALLOWED_API_KEYS";
  private static final String CERTIFICATES =
      "set certificates and keys in the [tls] table of the configuration";

  private final Daemon daemon;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "The configuration file, TOML or YAML.")
  private @Nullable Path config;

  @Option(names = "--port", paramLabel = "PORT", description = "The port to listen on.")
  private @Nullable String port;

  @Option(names = "--check", description = "Check the configuration and exit.")
  private boolean checkOnly;

  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls call
  private CommandSpec spec;

  StartCommand(Daemon daemon) {
    this.daemon = daemon;
  }

  /** Rewrites the help of the global options to say what they mean for {@code start}. */
  static void describe(CommandLine start) {
    CommandSpec spec = start.getCommandSpec();
    for (OptionSpec option : List.copyOf(spec.options())) {
      if (option.inherited()) {
        String meaning = DESCRIPTIONS.get(option.longestName());
        spec.remove(option);
        spec.addOption(
            OptionSpec.builder(option)
                .hidden(meaning == null)
                .description(meaning == null ? "" : meaning)
                .build());
      }
    }
  }

  @Override
  public Integer call() {
    Map<String, String> settings = new HashMap<>();
    if (port != null) {
      settings.put("server.port", port);
    }
    List<OptionSpec> given = new ArrayList<>(spec.commandLine().getParseResult().matchedOptions());
    given.addAll(spec.root().commandLine().getParseResult().matchedOptions());
    for (OptionSpec option : given) {
      switch (option.longestName()) {
        case "--addr" -> settings.put("server.bind_addr", option.getValue());
        case "--json" -> settings.put("log.format", "json");
        case "--debug" -> settings.put("log.level", "debug");
        case "--api-key", "--token-file" -> throw forClients(option, KEYS);
        case "--tls", "--ca", "--cert", "--cert-key" -> throw forClients(option, CERTIFICATES);
        default -> {
          // The option belongs to this command, or has no effect here.
        }
      }
    }
    return daemon.run(Optional.ofNullable(config), settings, checkOnly);
  }

  private ParameterException forClients(OptionSpec option, String instead) {
    return new ParameterException(
        spec.commandLine(), option.longestName() + " is for clients of a broker; " + instead);
  }
}
