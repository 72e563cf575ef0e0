package io.blipmq.cli.command;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.Units;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.TypeConversionException;

/** Parses durations, sizes and positions by the same rules as the configuration. Stateless. */
public final class Converters {
  private Converters() {}

  /** Registers the default converters for durations and start positions. */
  public static void register(CommandLine command) {
    command.registerConverter(Duration.class, text -> convert(text, Units::duration));
    command.registerConverter(StartPosition.class, text -> convert(text, Converters::position));
  }

  /**
   * Reads a plain number as milliseconds in the TTL of a message that is published now. A number
   * below 1,000 still needs its unit, because it is more likely to mean seconds.
   */
  public static final class MessageTtl implements IParameterPreprocessor {
    private static final Set<String> PUBLISHING = Set.of("pub", "pubfile", "request");

    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      if (PUBLISHING.contains(command.name())
          && !arguments.isEmpty()
          && arguments.peek().matches("[1-9]\\d{3,}")) {
        arguments.push(arguments.pop() + "ms");
      }
      return false;
    }
  }

  /** Reads a size; a plain number means bytes. */
  public static final class Bytes implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return Converters.convert(orInBytes(text), Units::bytes);
    }
  }

  /** Reads the name of a character encoding. */
  public static final class Encoding implements ITypeConverter<Charset> {
    @Override
    public Charset convert(String text) {
      try {
        return Charset.forName(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(
            "'" + text + "' is not a known encoding; use for example utf-16 or windows-1252");
      }
    }
  }

  /** Reads a time; without a zone it is local. */
  public static final class Time implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      return Converters.convert(text, time -> Units.time(time, ZoneId.systemDefault()));
    }
  }

  /**
   * Takes what follows the {@code =} of an option as its value, even if it looks like another
   * option: {@code --group=--json}. For options that accept any text.
   */
  public static final class Literal implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      if (!"=".equals(info.get("separator"))
          || arguments.isEmpty()
          || !arguments.peek().startsWith("-")) {
        return false;
      }
      String value = arguments.pop();
      option.setValue(option.isMultiValue() ? append(option.getValue(), value) : value);
      return true;
    }

    private static List<String> append(@Nullable List<String> before, String value) {
      List<String> all = before == null ? new ArrayList<>() : new ArrayList<>(before);
      all.add(value);
      return all;
    }
  }

  /** The shell completions for a start position. */
  public static final class Positions implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("earliest", "latest", "committed", "offset:", "time:").iterator();
    }
  }

  private static String orInBytes(String text) {
    String number = Units.inUnitOf("_bytes", text);
    return text.matches("[^a-zA-Z]+") && number.matches("\\d+") ? number + "B" : text;
  }

  /** Reads a start position; a time without a zone is local. */
  private static StartPosition position(String text) {
    return StartPosition.parse(text, ZoneId.systemDefault());
  }

  private static <T> T convert(String text, Function<String, T> parse) {
    try {
      return parse.apply(text);
    } catch (BlipException.InvalidRequest e) {
      throw new TypeConversionException(e.getMessage());
    }
  }
}
