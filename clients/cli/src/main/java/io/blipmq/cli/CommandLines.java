package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.cli.admin.AuditCommand;
import io.blipmq.cli.admin.BansCommand;
import io.blipmq.cli.admin.ConnectionsCommand;
import io.blipmq.cli.admin.ConnectorsCommand;
import io.blipmq.cli.admin.DeadLetterShowCommand;
import io.blipmq.cli.admin.DeadLettersCommand;
import io.blipmq.cli.admin.DelayedCommand;
import io.blipmq.cli.admin.ExplainCommand;
import io.blipmq.cli.admin.GroupSettingsCommand;
import io.blipmq.cli.admin.GroupsCommand;
import io.blipmq.cli.admin.KeysCommand;
import io.blipmq.cli.admin.PasswdCommand;
import io.blipmq.cli.admin.ResendCommand;
import io.blipmq.cli.admin.RetainedCommand;
import io.blipmq.cli.admin.ScheduleDeclareCommand;
import io.blipmq.cli.admin.SchedulesCommand;
import io.blipmq.cli.admin.SeekCommand;
import io.blipmq.cli.admin.SessionsCommand;
import io.blipmq.cli.admin.SettingsCommand;
import io.blipmq.cli.admin.StatsCommand;
import io.blipmq.cli.admin.TopicAlterCommand;
import io.blipmq.cli.admin.TopicCreateCommand;
import io.blipmq.cli.admin.TopicDeleteCommand;
import io.blipmq.cli.admin.TopicFlags;
import io.blipmq.cli.admin.TopicPurgeCommand;
import io.blipmq.cli.admin.TopicsCommand;
import io.blipmq.cli.admin.UnsubCommand;
import io.blipmq.cli.cluster.ClusterCommand;
import io.blipmq.cli.cluster.ClusterDemoCommand;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.messages.BenchCommand;
import io.blipmq.cli.messages.DeliveryFormat;
import io.blipmq.cli.messages.ImportCommand;
import io.blipmq.cli.messages.JobCommand;
import io.blipmq.cli.messages.JobsCommand;
import io.blipmq.cli.messages.PubCommand;
import io.blipmq.cli.messages.PubFileCommand;
import io.blipmq.cli.messages.RequestCommand;
import io.blipmq.cli.messages.SubCommand;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Failure;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.cli.shell.Shell;
import io.blipmq.cli.storage.BackupCommand;
import io.blipmq.cli.storage.PayloadFormat;
import io.blipmq.cli.storage.RestoreCommand;
import io.blipmq.cli.storage.WalCommand;
import io.blipmq.cli.storage.WalDumpCommand;
import io.blipmq.cli.storage.WalExportCommand;
import io.blipmq.cli.storage.WalListCommand;
import io.blipmq.cli.storage.WalRepairCommand;
import io.blipmq.cli.storage.WalVerifyCommand;
import io.blipmq.cli.top.TopCommand;
import io.blipmq.journal.tool.RecordDescription;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Builds the tree of commands, and turns their errors into messages and exit codes. */
final class CommandLines {
  /** These subcommands describe the others, so they need the whole tree. */
  private static final Set<String> DESCRIBE_ALL = Set.of("completion", "help");

  /** The names that other tools have for {@code --addr}, or for a part of it. */
  private static final Set<String> ADDRESS_OPTIONS =
      Set.of("--host", "--hostname", "--port", "--server", "--broker", "--url");

  private CommandLines() {}

  /**
   * Builds as much of {@code blipmq} as these arguments need. If the first one names a subcommand,
   * the others are left out, because building them all takes longer than most commands run.
   */
  static CommandLine of(
      Shell shell, Function<ConnectOptions, BlipMQ> connector, Daemon daemon, String... arguments) {
    return build(shell, connector, daemon, new ArgumentFiles(), arguments);
  }

  private static CommandLine build(
      Shell shell,
      Function<ConnectOptions, BlipMQ> connector,
      Daemon daemon,
      ArgumentFiles files,
      String[] typed) {
    var blipmq = new Blipmq(shell, connector);
    Map<String, Supplier<Object>> subcommands = subcommands(blipmq, daemon);
    if (typed.length > 0 && subcommands.containsKey(typed[0]) && !DESCRIBE_ALL.contains(typed[0])) {
      subcommands.keySet().retainAll(Set.of(typed[0]));
    }
    var command = new CommandLine(blipmq);
    subcommands.forEach((name, subcommand) -> command.addSubcommand(name, subcommand.get()));
    Optional.ofNullable(command.getSubcommands().get("start")).ifPresent(StartCommand::describe);
    command
        .setExpandAtFiles(false)
        .setOut(new PrintWriter(shell.out(), true, StandardCharsets.UTF_8))
        .setColorScheme(CommandLine.Help.defaultColorScheme(Ansi.OFF))
        .setParameterExceptionHandler((error, arguments) ->
            files
                .expand(error, arguments)
                .map(expanded -> build(shell, connector, daemon, files, expanded).execute(expanded))
                .orElseGet(() -> usage(error, arguments, blipmq)))
        .setExecutionStrategy(parsed -> {
          ArgumentCheck.run(blipmq);
          return new CommandLine.RunLast().execute(parsed);
        })
        .setExecutionExceptionHandler((error, _, _) -> failure(error, blipmq));
    registerConverters(command);
    HelpPages.layOut(command);
    return command;
  }

  /** Returns a factory for each subcommand. {@link HelpPages} sorts them into sections. */
  private static Map<String, Supplier<Object>> subcommands(Blipmq blipmq, Daemon daemon) {
    Map<String, Supplier<Object>> all = new LinkedHashMap<>();
    all.put("start", () -> new StartCommand(daemon));
    all.put("pub", () -> new PubCommand(blipmq));
    all.put("pubfile", () -> new PubFileCommand(blipmq));
    all.put("import", () -> new ImportCommand(blipmq));
    all.put("sub", () -> new SubCommand(blipmq));
    all.put("request", () -> new RequestCommand(blipmq));
    all.put("job", () -> new JobCommand(blipmq));
    all.put("jobs", () -> new JobsCommand(blipmq));
    all.put("unsub", () -> new UnsubCommand(blipmq));
    all.put("seek", () -> new SeekCommand(blipmq));
    all.put("resend", () -> new ResendCommand(blipmq));
    all.put(
        "groups",
        () -> listing(new GroupsCommand(blipmq)).addSubcommand(new GroupSettingsCommand(blipmq)));
    all.put(
        "dead-letters",
        () ->
            listing(new DeadLettersCommand(blipmq))
                .addSubcommand(new DeadLetterShowCommand(blipmq)));
    all.put("delayed", () -> listing(new DelayedCommand(blipmq)));
    all.put(
        "schedules",
        () ->
            listing(new SchedulesCommand(blipmq))
                .addSubcommand(new ScheduleDeclareCommand(blipmq)));
    all.put("topics", () -> topics(blipmq));
    all.put("stats", () -> new StatsCommand(blipmq));
    all.put("top", () -> new TopCommand(blipmq));
    all.put("explain", () -> new ExplainCommand(blipmq));
    all.put("backup", () -> new BackupCommand(blipmq));
    all.put("restore", () -> new RestoreCommand(blipmq));
    all.put("cluster", () -> cluster(blipmq));
    all.put("connections", () -> listing(new ConnectionsCommand(blipmq)));
    all.put("sessions", () -> listing(new SessionsCommand(blipmq)));
    all.put("retained", () -> listing(new RetainedCommand(blipmq)));
    all.put("keys", () -> listing(new KeysCommand(blipmq)));
    all.put("bans", () -> listing(new BansCommand(blipmq)));
    all.put("passwd", () -> new PasswdCommand(blipmq));
    all.put("connectors", () -> new ConnectorsCommand(blipmq));
    all.put("settings", () -> new SettingsCommand(blipmq));
    all.put("audit", () -> new AuditCommand(blipmq));
    all.put("wal", () -> wal(blipmq));
    all.put("bench", () -> new BenchCommand(blipmq));
    all.put("completion", () -> new CompletionCommand(blipmq));
    all.put("version", () -> new VersionCommand(blipmq));
    all.put("help", HelpCommand::new);
    return all;
  }

  private static void registerConverters(CommandLine command) {
    command
        .registerConverter(DeliveryFormat.class, text -> word(text, DeliveryFormat.values()))
        .registerConverter(PayloadFormat.class, text -> word(text, PayloadFormat.values()))
        .registerConverter(WhenFull.class, text -> word(text, WhenFull.values(), WhenFull::text))
        .registerConverter(
            TopicFlags.Overflow.class, text -> word(text, TopicFlags.Overflow.values()))
        .registerConverter(
            RecordDescription.Type.class, text -> word(text, RecordDescription.Type.values()))
        .registerConverter(
            CompletionCommand.Target.class, text -> word(text, CompletionCommand.Target.values()));
    Converters.register(command);
  }

  private static CommandLine topics(Blipmq blipmq) {
    return listing(new TopicsCommand(blipmq))
        .addSubcommand(new TopicCreateCommand(blipmq))
        .addSubcommand(new TopicAlterCommand(blipmq))
        .addSubcommand(new TopicPurgeCommand(blipmq))
        .addSubcommand(new TopicDeleteCommand(blipmq));
  }

  private static CommandLine cluster(Blipmq blipmq) {
    return new CommandLine(new ClusterCommand(blipmq))
        .addSubcommand(new ClusterDemoCommand(blipmq))
        .addSubcommand(new HelpCommand());
  }

  /** Builds a command that prints a list, with the subcommands {@code list} and {@code help}. */
  private static CommandLine listing(Callable<Integer> command) {
    return new CommandLine(command)
        .addSubcommand(new ListCommand(command))
        .addSubcommand(new HelpCommand());
  }

  private static CommandLine wal(Blipmq blipmq) {
    return new CommandLine(new WalCommand())
        .addSubcommand(new WalListCommand(blipmq))
        .addSubcommand(new WalVerifyCommand(blipmq))
        .addSubcommand(new WalDumpCommand(blipmq))
        .addSubcommand(new WalRepairCommand(blipmq))
        .addSubcommand(new WalExportCommand(blipmq))
        .addSubcommand(new HelpCommand());
  }

  /** Returns the constant whose printed form is this word. */
  private static <T> T word(String text, T[] constants) {
    return word(text, constants, Object::toString);
  }

  private static <T> T word(String text, T[] constants, Function<T, String> word) {
    return Arrays.stream(constants)
        .filter(constant -> word.apply(constant).equalsIgnoreCase(text.replace('-', '_')))
        .findFirst()
        .orElseThrow(() ->
            new TypeConversionException(
                "'" + text + "' is not one of " + Arrays.stream(constants).map(word).toList()));
  }

  private static int usage(ParameterException first, String[] arguments, Blipmq blipmq) {
    CommandLine command = first.getCommandLine();
    List<String> unknown = command.getUnmatchedArguments();
    // An argument may seem to be missing only because the word before it is misspelt.
    ParameterException error =
        first instanceof MissingParameterException && !unknown.isEmpty()
            ? new UnmatchedArgumentException(command, unknown)
            : first;
    // The option may come after the argument that could not be parsed.
    boolean json = blipmq.json() || List.of(arguments).contains("--json");
    String text = String.valueOf(error.getMessage());
    if (error instanceof UnmatchedArgumentException unmatched) {
      String word = unmatched.getUnmatched().getFirst();
      boolean isCommand = !command.getSubcommands().isEmpty() && !word.startsWith("-");
      text =
          (isCommand ? "unknown command '" : "'")
              + word
              + (isCommand ? "'" : "' is an unexpected argument");
      List<String> suggestions = suggestions(unmatched, word);
      if (unmatched.isUnknownOption() && !word.isEmpty()) {
        // Omit the option's value, which may be an API key.
        text = "unknown option '" + word.split("=", 2)[0] + "'";
      }
      CommandLine start = command.getSubcommands().get("start");
      String name = word.split("=", 2)[0];
      OptionSpec option = start == null ? null : start.getCommandSpec().optionsMap().get(name);
      Optional<String> hint = UsageHints.forUnexpected(command, name, List.of(arguments));
      if (hint.isPresent() && !json) {
        boolean known = command.getCommandSpec().optionsMap().containsKey(name);
        text = known ? hint.get() : text + "; " + hint.get();
      } else if (option != null) {
        String value = option.arity().min() > 0 ? " " + option.paramLabel() : "";
        text = name + " belongs to the command start; use: blipmq start " + name + value;
      } else if (!suggestions.isEmpty()) {
        text += "; did you mean " + String.join(" or ", suggestions) + "?";
      }
    } else if (error instanceof MissingParameterException
        && command.getCommand() instanceof UnsubCommand) {
      text += "; unsub deletes a group. To stop a sub, press Ctrl+C in its terminal";
    } else if (error instanceof MissingParameterException missing && !json) {
      text += UsageHints.forMissing(missing).map(hint -> "; " + hint).orElse("");
    }
    text +=
        (text.endsWith("?") ? " See: " : "; see: ")
            + command.getCommandSpec().qualifiedName()
            + " --help";
    Failure.usage(text).print(blipmq.shell().err(), json);
    return ExitCode.USAGE;
  }

  /** Suggests what an unknown word means, or else words with a similar spelling. */
  private static List<String> suggestions(UnmatchedArgumentException error, String word) {
    if (ADDRESS_OPTIONS.contains(word.split("=", 2)[0])) {
      return List.of("--addr HOST:PORT");
    }
    List<String> nested =
        error.getCommandLine().getSubcommands().entrySet().stream()
            .filter(parent -> parent.getValue().getSubcommands().containsKey(word))
            .map(parent -> parent.getKey() + " " + word)
            .toList();
    return nested.isEmpty() ? error.getSuggestions() : nested;
  }

  private static int failure(Exception thrown, Blipmq blipmq) {
    Exception error =
        thrown instanceof UncheckedIOException e ? Objects.requireNonNull(e.getCause()) : thrown;
    Interruption interruption = blipmq.shell().interruption();
    if (blipmq.debug()) {
      error.printStackTrace(blipmq.shell().err());
    }
    Failure failure = Failure.of(error).withLoginAdvice(blipmq.usesTokenFile());
    if (error instanceof IOException io && SubCommand.isClosedPipe(io)) {
      return ExitCode.OK;
    }
    if (interruption.requested() && !(error instanceof CommandException)) {
      // The operation in progress failed because of the interruption.
      failure = new Failure(interruption.exitCode(), "interrupted", 0, "interrupted");
    }
    failure.print(blipmq.shell().err(), blipmq.json());
    return failure.exitCode();
  }
}
