package io.blipmq.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextFileTest {
  @TempDir Path folder;

  private String read(byte[] saved) throws IOException, ConfigException {
    return TextFile.read(Files.write(folder.resolve("saved"), saved), 1_000, "a text");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void readsTheEncodingThatAMarkNames(Charset charset) throws IOException, ConfigException {
    assertThat(read("\uFEFFa=1\r\nb=\u00fc\rc\n".getBytes(charset)))
        .isEqualTo("a=1\nb=\u00fc\nc\n");
  }

  @Test
  void namesTheLineThatIsInAnotherEncoding() {
    assertThatThrownBy(() -> read("a\r\nb\r\n\u00c4rger\r\n".getBytes(ISO_8859_1)))
        .hasMessageContaining("saved:3: not valid UTF-8; save the file as UTF-8");
  }

  @Test
  void refusesUtf16WithoutAMark() {
    assertThatThrownBy(() -> read("# a\nb\n".getBytes(UTF_16LE)))
        .hasMessageContaining("saved:1: not valid UTF-8; save the file as UTF-8");
  }

  @Test
  void namesTheLineOfANulCharacter() {
    assertThatThrownBy(() -> read("# one\n\0".getBytes(ISO_8859_1)))
        .hasMessageContaining("saved:2: not valid UTF-8");
  }

  @Test
  void anEmptyFileIsAnEmptyText() throws IOException, ConfigException {
    assertThat(read(new byte[0])).isEmpty();
    assertThat(read(new byte[] {(byte) 0xFF, (byte) 0xFE})).isEmpty();
  }
}
