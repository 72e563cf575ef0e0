package io.blipmq.api.internal;

import java.util.Locale;

/** Writes a number with its noun in the matching form. Any thread. */
public final class Plural {
  private Plural() {}

  /** Returns "1 message" or "1,500 messages", for a noun whose plural ends in a plain "s". */
  public static String of(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }
}
