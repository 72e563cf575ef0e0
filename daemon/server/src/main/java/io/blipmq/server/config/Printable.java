package io.blipmq.server.config;

/** Shortens text from outside for a message, and makes it safe to print. */
final class Printable {
  private static final int MAX_CHARS = 200;

  private Printable() {}

  static String of(String text) {
    return io.blipmq.api.internal.Printable.of(
        text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS) + "…");
  }
}
