package io.blipmq.api.internal;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Builds a command for people to copy into a POSIX shell. Every value reaches the program as it is,
 * whatever it contains, and the command is one line that is safe to print. One thread.
 *
 * <pre>{@code
 * ShellCommand.of("blipmq unsub").argument("a b").option("--group", "g")
 *     // blipmq unsub 'a b' --group g
 * ShellCommand.of("blipmq unsub").argument("-a").option("--group", "-g")
 *     // blipmq unsub --group=-g -- -a
 * }</pre>
 */
public final class ShellCommand {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_./:@%+,-]+");

  private final String program;

  /** Arguments and options, quoted, in the order in which they were added. */
  private final List<Word> words = new ArrayList<>();

  private record Word(String text, boolean isOption) {}

  private boolean argumentLooksLikeOption;

  private ShellCommand(String program) {
    this.program = program;
  }

  /** Starts with the program and its fixed words, such as {@code "blipmq groups resume"}. */
  public static ShellCommand of(String program) {
    return new ShellCommand(program);
  }

  /** Adds a positional argument. */
  public ShellCommand argument(String value) {
    argumentLooksLikeOption |= value.startsWith("-") && value.length() > 1;
    words.add(new Word(quote(value), false));
    return this;
  }

  /** Adds a long option with its value. */
  public ShellCommand option(String name, String value) {
    return flag(name + (value.startsWith("-") ? "=" : " ") + quote(value));
  }

  /** Adds an option without a value. */
  public ShellCommand flag(String name) {
    words.add(new Word(name, true));
    return this;
  }

  @Override
  public String toString() {
    List<String> line = new ArrayList<>(List.of(program));
    if (argumentLooksLikeOption) {
      words.stream().filter(Word::isOption).forEach(word -> line.add(word.text()));
      line.add("--");
      words.stream().filter(word -> !word.isOption()).forEach(word -> line.add(word.text()));
    } else {
      words.forEach(word -> line.add(word.text()));
    }
    return String.join(" ", line);
  }

  /** Returns the text as one word for a shell. */
  public static String quote(String text) {
    if (PLAIN.matcher(text).matches()) {
      return text;
    }
    if (Printable.isSafe(text)) {
      return "'" + text.replace("'", "'\\''") + "'";
    }
    // Prefer printf, because older versions of dash lack $'...'. But a command substitution drops
    // trailing line feeds, so text that ends with a line feed needs $'...'.
    return text.endsWith("\n")
        ? "$'" + escaped(text) + "'"
        : "\"$(printf -- '" + escaped(text).replace("%", "%%") + "')\"";
  }

  /** Returns the text with octal escapes, which printf and $'...' read alike. */
  private static String escaped(String text) {
    StringBuilder escaped = new StringBuilder();
    text.codePoints()
        .forEach(c -> {
          if (c == '\n') {
            escaped.append("\\n");
          } else if (Printable.isUnsafe(c) || "\\'\"!`".indexOf(c) >= 0) {
            for (byte unit : Character.toString(c).getBytes(StandardCharsets.UTF_8)) {
              escaped.append(String.format("\\%03o", unit & 0xff));
            }
          } else {
            escaped.appendCodePoint(c);
          }
        });
    return escaped.toString();
  }
}
