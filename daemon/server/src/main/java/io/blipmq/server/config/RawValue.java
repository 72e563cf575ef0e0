package io.blipmq.server.config;

import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** A value as a configuration file holds it, before a {@link KeyType} has validated it. */
sealed interface RawValue {
  /** Marks PEM contents given instead of a path. They may be a private key, and are never shown. */
  String PEM = "-----BEGIN ";

  /** Describes the value for an error message. */
  String describe();

  /** True or false, in any of the usual spellings; empty if it is neither. */
  default Optional<Boolean> truth() {
    String word =
        switch (this) {
          case Truth(var value) -> String.valueOf(value);
          case Whole(var value) -> value.toString();
          case Text(var value) -> value.strip().toLowerCase(Locale.ROOT);
          default -> "";
        };
    return switch (word) {
      case "true", "yes", "on", "1" -> Optional.of(true);
      case "false", "no", "off", "0" -> Optional.of(false);
      default -> Optional.empty();
    };
  }

  /** A text. */
  record Text(String value) implements RawValue {
    @Override
    public String describe() {
      return value.contains(PEM)
          ? "the contents of a PEM file"
          : "the text \"" + Printable.of(value) + "\"";
    }
  }

  /** An integer of any size. */
  record Whole(BigInteger value) implements RawValue {
    private static final int MAX_BITS = 128;

    @Override
    public String describe() {
      return value.bitLength() <= MAX_BITS ? "the number " + value : "a very long number";
    }
  }

  /** True or false. */
  record Truth(boolean value) implements RawValue {
    @Override
    public String describe() {
      return String.valueOf(value);
    }
  }

  /** A list. */
  record Items(List<RawValue> values) implements RawValue {
    @Override
    public String describe() {
      return "a list";
    }
  }

  /**
   * A table inside a list, or inside such a table.
   *
   * @param line where it begins, from 1; 0 where there are no lines
   */
  record Table(int line, Map<String, RawValue> members) implements RawValue {
    @Override
    public String describe() {
      return "a table";
    }
  }

  /** The values of a field that one table has twice, which YAML's parser lets pass. */
  record Repeated() implements RawValue {
    @Override
    public String describe() {
      return "two values";
    }
  }

  /** A value that no key accepts: a fraction, a nested table, or an empty value. */
  record Other(String describe) implements RawValue {}
}
