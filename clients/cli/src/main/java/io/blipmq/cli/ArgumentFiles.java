package io.blipmq.cli;

import java.io.File;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Replaces {@code @file} with the arguments in that file, but only in a command that has too many
 * or too few arguments as typed. In a complete command, {@code @name} is a topic, a message or an
 * option's value.
 */
final class ArgumentFiles {
  /** Each file is expanded once, so that a file that names itself cannot cause a loop. */
  private final Set<String> expanded = new HashSet<>();

  /** Returns the arguments with one file expanded, or empty if no file can explain the error. */
  Optional<String[]> expand(ParameterException error, String[] arguments) {
    if (!(error instanceof UnmatchedArgumentException
        || error instanceof MissingParameterException)) {
      return Optional.empty();
    }
    CommandLine command = error.getCommandLine();
    List<String> words = List.of(arguments);
    List<String> surplus = command.getUnmatchedArguments();
    List<Integer> files =
        IntStream.range(0, words.contains("--") ? words.indexOf("--") : words.size())
            .filter(at -> namesFile(words.get(at)))
            .filter(at -> at == 0 || !takesValue(command, words.get(at - 1)))
            .boxed()
            .toList();
    // Options go first, so that "pub @options orders @alice" keeps its message.
    return files.reversed().stream()
        .filter(at -> read(words.get(at)).stream().limit(1).anyMatch(word -> word.startsWith("-")))
        .findFirst()
        .or(() -> files.stream().filter(at -> surplus.contains(words.get(at))).findFirst())
        .or(() -> files.stream().findFirst())
        .map(at -> replace(words, at));
  }

  private boolean namesFile(String word) {
    if (!word.startsWith("@") || expanded.contains(word)) {
      return false;
    }
    File file = new File(word.substring(1));
    return file.canRead() && !file.isDirectory();
  }

  private static boolean takesValue(CommandLine command, String word) {
    OptionSpec option = command.getCommandSpec().optionsMap().get(word);
    return option != null && option.arity().min() > 0;
  }

  /**
   * A command without options leaves only picocli's rules for quotes, comments and nested files.
   */
  private static List<String> read(String word) {
    CommandLine reader = new CommandLine(CommandSpec.create()).setUnmatchedArgumentsAllowed(true);
    return reader.parseArgs(word).expandedArgs();
  }

  private String[] replace(List<String> words, int at) {
    expanded.add(words.get(at));
    List<String> result = new ArrayList<>(words.subList(0, at));
    result.addAll(read(words.get(at)));
    result.addAll(words.subList(at + 1, words.size()));
    return result.toArray(String[]::new);
  }
}
