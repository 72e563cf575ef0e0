package io.blipmq.api.internal;

import java.util.Locale;

/** Writes a number with its noun in the matching form. Any thread. */
public final class Plural {
  private Plural() {}

  /** Returns "1 message" or "1,500 messages", for a noun whose plural ends in a plain "s". */
  public static String of(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }

  /** Returns a number, its noun and the matching verb: "1 message is", "2 messages are". */
  public static String subject(long number, String noun, String singularVerb, String pluralVerb) {
    return of(number, noun) + " " + (number == 1 ? singularVerb : pluralVerb);
  }

  /** Returns "1 byte" or "1500 bytes": without separators, as a setting would take it. */
  public static String plain(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
