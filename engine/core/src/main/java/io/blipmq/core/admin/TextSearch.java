package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds a text in payloads, keys and headers, ignoring case in every script. It also finds
 * characters that are stored with combining accents or as JSON escapes. The time is linear in the
 * size of the message, whatever the text (Knuth, Morris and Pratt). Immutable.
 */
final class TextSearch implements Predicate<Message> {
  private static final int MAX_CHARACTERS = 1_000;
  private static final String ESCAPE = "\\u";
  private static final int ESCAPE_LENGTH = ESCAPE.length() + 4;

  /** The text with composed accents and, if that differs, with decomposed ones. */
  private final List<Needle> needles;

  TextSearch(String text) {
    if (text.isEmpty() || text.length() > MAX_CHARACTERS) {
      throw new BlipException.InvalidRequest(
          "the text has " + text.length() + " characters; use 1 to " + MAX_CHARACTERS);
    }
    needles =
        Stream.of(
                text,
                Normalizer.normalize(text, Normalizer.Form.NFC),
                Normalizer.normalize(text, Normalizer.Form.NFD))
            .distinct()
            .map(Needle::new)
            .toList();
  }

  @Override
  public boolean test(Message message) {
    String key = message.keyOrNull();
    if (key != null && isIn(key)) {
      return true;
    }
    Headers headers = message.headers();
    for (int i = 0; i < headers.size(); i++) {
      if (isIn(headers.name(i)) || isIn(headers.value(i))) {
        return true;
      }
    }
    boolean[] found = {false};
    message.readPayload((array, start, length) -> {
      String payload = new String(array, start, length, StandardCharsets.UTF_8);
      found[0] = isIn(payload) || (payload.contains(ESCAPE) && isIn(unescaped(payload)));
    });
    return found[0];
  }

  private boolean isIn(String value) {
    return needles.stream().anyMatch(needle -> needle.isIn(value));
  }

  /** Replaces the escapes that many JSON writers use for everything but ASCII. */
  private static String unescaped(String json) {
    StringBuilder text = new StringBuilder(json.length());
    int at = 0;
    while (at < json.length()) {
      if (isEscape(json, at)) {
        text.append((char) HexFormat.fromHexDigits(json, at + ESCAPE.length(), at + ESCAPE_LENGTH));
        at += ESCAPE_LENGTH;
      } else {
        text.append(json.charAt(at++));
      }
    }
    return text.toString();
  }

  private static boolean isEscape(String json, int at) {
    boolean escape = json.startsWith(ESCAPE, at) && at + ESCAPE_LENGTH <= json.length();
    for (int i = ESCAPE.length(); escape && i < ESCAPE_LENGTH; i++) {
      escape = HexFormat.isHexDigit(json.charAt(at + i));
    }
    return escape;
  }

  /** A text in folded case, prepared for searching. */
  private static final class Needle {
    private static final int SHARP_S = 'ß';

    private final int[] letters;

    /** For each count of matched characters, how many still match after a mismatch. */
    private final int[] fallback;

    Needle(String text) {
      letters =
          text.codePoints()
              .map(Needle::fold)
              .flatMap(letter -> letter == SHARP_S ? "ss".codePoints() : IntStream.of(letter))
              .toArray();
      fallback = new int[letters.length];
      for (int matched = 2; matched < letters.length; matched++) {
        fallback[matched] = step(fallback[matched - 1], letters[matched - 1]);
      }
    }

    /** Folds case via upper case, which unifies forms such as the two Greek sigmas. */
    private static int fold(int letter) {
      return Character.toLowerCase(Character.toUpperCase(letter));
    }

    boolean isIn(String value) {
      int matched = 0;
      int at = 0;
      while (at < value.length() && matched < letters.length) {
        int codePoint = value.codePointAt(at);
        at += Character.charCount(codePoint);
        int letter = fold(codePoint);
        matched = letter == SHARP_S ? step(step(matched, 's'), 's') : step(matched, letter);
      }
      return matched == letters.length;
    }

    /** Returns how many characters match after one more. A complete match stays complete. */
    private int step(int matched, int letter) {
      if (matched == letters.length) {
        return matched;
      }
      int length = matched;
      while (length > 0 && letters[length] != letter) {
        length = fallback[length];
      }
      return letters[length] == letter ? length + 1 : 0;
    }
  }
}
