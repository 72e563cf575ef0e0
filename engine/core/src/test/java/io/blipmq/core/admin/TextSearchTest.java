package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a search finds. */
final class TextSearchTest {
  private static boolean finds(String text, String payload) {
    return new TextSearch(text).test(Message.of(payload));
  }

  @ParameterizedTest
  @CsvSource({
    "müller, Émile MÜLLER",
    "émile, Émile",
    "москва, МОСКВА",
    "οδός, ΟΔΌΣ",
    "straße, STRASSE",
    "STRASSE, Straße",
    "istanbul, İSTANBUL",
    "müller, MU\u0308LLER",
    "mu\u0308ller, MÜLLER",
    "𐐨, 𐐀"
  })
  void ignoresCaseInPayloadsKeysAndHeaders(String text, String stored) {
    TextSearch search = new TextSearch(text);
    assertThat(search.test(Message.of(stored))).isTrue();
    assertThat(search.test(Message.builder(new byte[0]).key(stored).build())).isTrue();
    assertThat(search.test(Message.builder(new byte[0]).header("h", stored).build())).isTrue();
    assertThat(search.test(Message.of("muller"))).isFalse();
  }

  @Test
  void findsLettersThatJsonHasEscapedAndTheEscapesThemselves() {
    String json = "{\"name\":\"M\\u00dcLLER \\ud83d\\ude00\"} \\u00";
    assertThat(finds("müller 😀", json)).isTrue();
    assertThat(finds("\\u00d", json)).isTrue();
    assertThat(finds("möller", json)).isFalse();
  }

  @Test
  void findsTextAmongBytesThatAreNotUtf8() {
    byte[] payload = {(byte) 0xFF, (byte) 0xC3, 'O', 'K', (byte) 0xE2};
    assertThat(new TextSearch("ok").test(Message.of(payload))).isTrue();
  }

  @Test
  void agreesWithAPlainSearchOnTextsThatRepeatThemselves() {
    Random random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      String text = letters(random, 1 + random.nextInt(7));
      String payload = letters(random, random.nextInt(40));
      assertThat(finds(text, payload.toUpperCase(Locale.ROOT)))
          .as("%s in %s", text, payload)
          .isEqualTo(payload.contains(text));
    }
  }

  private static String letters(Random random, int count) {
    StringBuilder text = new StringBuilder();
    random.ints(count, 'a', 'c').forEach(text::appendCodePoint);
    return text.toString();
  }
}
