package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.cli.admin.AuditCommand;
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
import io.blipmq.cli.messages.JobCommand;
import io.blipmq.cli.messages.PubCommand;
import io.blipmq.cli.messages.PubFileCommand;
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
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Puts the commands together, and says how their errors end. */
final class CommandLines {
  private CommandLines() {}

  /** The whole {@code blipmq} command. */
  static CommandLine of(Shell shell, Function<ConnectOptions, BlipMQ> connector, Daemon daemon) {
    return build(shell, connector, daemon, new ArgumentFiles());
  }

  private static CommandLine build(
      Shell shell, Function<ConnectOptions, BlipMQ> connector, Daemon daemon, ArgumentFiles files) {
    var blipmq = new Blipmq(shell, connector);
    var start = new CommandLine(new StartCommand(daemon));
    CommandLine command = new CommandLine(blipmq).addSubcommand(start);
    StartCommand.describe(start);
    command
        .addSubcommand(new PubCommand(blipmq))
        .addSubcommand(new PubFileCommand(blipmq))
        .addSubcommand(new SubCommand(blipmq))
        .addSubcommand(new JobCommand(blipmq))
        .addSubcommand(new UnsubCommand(blipmq))
        .addSubcommand(new SeekCommand(blipmq))
        .addSubcommand(new ResendCommand(blipmq))
        .addSubcommand(
            listing(new GroupsCommand(blipmq)).addSubcommand(new GroupSettingsCommand(blipmq)))
        .addSubcommand(
            listing(new DeadLettersCommand(blipmq))
                .addSubcommand(new DeadLetterShowCommand(blipmq)))
        .addSubcommand(listing(new DelayedCommand(blipmq)))
        .addSubcommand(
            listing(new SchedulesCommand(blipmq)).addSubcommand(new ScheduleDeclareCommand(blipmq)))
        .addSubcommand(topics(blipmq))
        .addSubcommand(new StatsCommand(blipmq))
        .addSubcommand(new TopCommand(blipmq))
        .addSubcommand(new ExplainCommand(blipmq))
        .addSubcommand(new BackupCommand(blipmq))
        .addSubcommand(new RestoreCommand(blipmq))
        .addSubcommand(cluster(blipmq))
        .addSubcommand(listing(new ConnectionsCommand(blipmq)))
        .addSubcommand(listing(new SessionsCommand(blipmq)))
        .addSubcommand(listing(new RetainedCommand(blipmq)))
        .addSubcommand(listing(new KeysCommand(blipmq)))
        .addSubcommand(new PasswdCommand(blipmq))
        .addSubcommand(new ConnectorsCommand(blipmq))
        .addSubcommand(new SettingsCommand(blipmq))
        .addSubcommand(new AuditCommand(blipmq))
        .addSubcommand(wal(blipmq))
        .addSubcommand(new BenchCommand(blipmq))
        .addSubcommand(new CompletionCommand(blipmq))
        .addSubcommand(new VersionCommand(blipmq))
        .addSubcommand(new HelpCommand())
        .setExpandAtFiles(false)
        .setOut(new PrintWriter(shell.out(), true, StandardCharsets.UTF_8))
        .setColorScheme(CommandLine.Help.defaultColorScheme(Ansi.OFF))
        .setParameterExceptionHandler((error, arguments) ->
            files
                .expand(error, arguments)
                .map(expanded -> build(shell, connector, daemon, files).execute(expanded))
                .orElseGet(() -> usage(error, arguments, blipmq)))
        .setExecutionExceptionHandler((error, _, _) -> failure(error, blipmq));
    registerConverters(command);
    HelpPages.layOut(command);
    return command;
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

  /** A command that lists, with {@code list} and {@code help} below it. */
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

  /** A constant by the word that it prints. */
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
    // What is missing may be so only because the word before it is misspelt.
    ParameterException error =
        first instanceof MissingParameterException && !unknown.isEmpty()
            ? new UnmatchedArgumentException(command, unknown)
            : first;
    String text = String.valueOf(error.getMessage());
    if (error instanceof UnmatchedArgumentException unmatched) {
      String word = unmatched.getUnmatched().getFirst();
      boolean isCommand = !command.getSubcommands().isEmpty() && !word.startsWith("-");
      text =
          (isCommand ? "unknown command '" : "'")
              + word
              + (isCommand ? "'" : "' is an unexpected argument");
      List<String> suggestions = unmatched.getSuggestions();
      if (unmatched.isUnknownOption() && !word.isEmpty()) {
        // Without its value, which may be an API key.
        text = "unknown option '" + word.split("=", 2)[0] + "'";
      }
      if (!suggestions.isEmpty()) {
        text += "; did you mean " + String.join(" or ", suggestions) + "?";
      }
    }
    text +=
        (text.endsWith("?") ? " See: " : "; see: ")
            + command.getCommandSpec().qualifiedName()
            + " --help";
    // The option may stand behind the argument that could not be parsed.
    boolean json = blipmq.json() || List.of(arguments).contains("--json");
    Failure.usage(text).print(blipmq.shell().err(), json);
    return ExitCode.USAGE;
  }

  private static int failure(Exception thrown, Blipmq blipmq) {
    Exception error =
        thrown instanceof UncheckedIOException e ? Objects.requireNonNull(e.getCause()) : thrown;
    Interruption interruption = blipmq.shell().interruption();
    if (blipmq.debug()) {
      error.printStackTrace(blipmq.shell().err());
    }
    Failure failure = Failure.of(error);
    if (error instanceof IOException io && SubCommand.isClosedPipe(io)) {
      return ExitCode.OK;
    }
    if (interruption.requested() && !(error instanceof CommandException)) {
      // Whatever was under way ended because of it.
      failure = new Failure(interruption.exitCode(), "interrupted", 0, "interrupted");
    }
    failure.print(blipmq.shell().err(), blipmq.json());
    return failure.exitCode();
  }
}
