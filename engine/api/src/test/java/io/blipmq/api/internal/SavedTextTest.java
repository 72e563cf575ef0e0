package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SavedTextTest {
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void readsEveryUnicodeEncodingWithAndWithoutItsMark(Charset charset) throws IOException {
    for (String mark : new String[] {"", "\uFEFF"}) {
      byte[] saved = (mark + "a=1\r\nb=\u00fc\rc\n").getBytes(charset);
      assertThat(SavedText.decode(saved)).isEqualTo("a=1\nb=\u00fc\nc\n");
    }
  }

  @Test
  void namesTheLineThatIsInAnotherEncoding() {
    byte[] saved = "a\r\nb\r\nk\u00fcche\r\n".getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> SavedText.decode(saved))
        .hasMessage("line 3 is not valid UTF-8; save the file as UTF-8");
  }

  @Test
  void anEmptyFileIsAnEmptyText() throws IOException {
    assertThat(SavedText.decode(new byte[0])).isEmpty();
  }
}
