package io.blipmq.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.TextInput;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.Charset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code pub --lines} of files as Windows and spreadsheets save them. */
final class SavedFilesTest {
  private final FakeBroker broker = new FakeBroker();
  private final Run run = Run.with(broker);

  private int pub(byte[] file, String options) {
    run.in = new ByteArrayInputStream(file);
    return run.exit(("pub t - " + options).split(" "));
  }

  private List<String> published() {
    return broker.published.stream().map(Message::text).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-16LE,'\uFEFFa\r\nb\r\n',line 1 has a byte order mark and a carriage return",
    "UTF-16BE,'\uFEFFab\ncd\n',line 1 has a byte order mark",
    "UTF-8,'\uFEFFa\r\nb\r\n',line 1 has a byte order mark and a carriage return",
    "UTF-8,'a\nb\r\nc\r\n',line 2 has a carriage return",
    "UTF-8,'a\rb\r',line 1 has a carriage return",
  })
  void keepsTheBytesAndSaysOnceWhatItFound(Charset charset, String text, String found) {
    byte[] file = text.getBytes(charset);

    assertThat(pub(file, "--lines")).isZero();

    assertThat(run.errText())
        .isEqualTo(
            "blipmq: "
                + found
                + "; publishing the bytes as they are; add --text to read the file as text\n");
    assertThat(broker.published.stream().map(line -> new String(line.payload(), ISO_8859_1)))
        .containsExactly(new String(file, ISO_8859_1).split("\n"));
  }

  @Test
  void textPublishesTheLinesThatAnEditorShows() {
    byte[] file = "\uFEFFa\r\n\r\nk\u00fcche\r\n".getBytes(Charset.forName("UTF-16LE"));

    assertThat(pub(file, "--lines --text")).isZero();

    assertThat(published()).containsExactly("a", "", "k\u00fcche");
    assertThat(run.errText()).isEmpty();
  }

  @Test
  void textInAnotherEncodingStopsAtItsLineAndCanBeNamed() {
    byte[] file = "a\r\nk\u00fcche \u20ac\r\n".getBytes(Charset.forName("windows-1252"));

    assertThat(pub(file, "--lines --text")).isEqualTo(ExitCode.FAILED);
    assertThat(run.errText())
        .contains(
            "line 2 is not valid UTF-8", "--encoding windows-1252", "1 earlier line confirmed");
    assertThat(published()).containsExactly("a");

    assertThat(pub(file, "--encoding windows-1252")).isZero();
    assertThat(published()).containsExactly("a", "a\nk\u00fcche \u20ac\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aPipeMayCutTheTextAnywhere(Charset charset) throws IOException {
    InputStream byteByByte =
        new ByteArrayInputStream("\uFEFF\ud83d\ude00\r\nb\rc\n\uFEFFd".getBytes(charset)) {
          @Override
          public synchronized int read(byte[] array, int start, int length) {
            return super.read(array, start, 1);
          }
        };

    assertThat(new TextInput(byteByByte, null).readAllBytes())
        .asString(UTF_8)
        .isEqualTo("\ud83d\ude00\nb\nc\nd");
  }

  @Test
  void aBadByteAtTheStartOfALineCostsNoEarlierLine() {
    assertThat(pub("ab\n\u00c4rger\n".getBytes(ISO_8859_1), "--lines --text")).isNotZero();
    assertThat(run.errText()).contains("line 2 is not valid UTF-8");
    assertThat(published()).containsExactly("ab");
  }

  @Test
  void utf16WithoutAMarkIsRefusedUntilItIsNamed() {
    byte[] file = "a\r\nb\r\n".getBytes(Charset.forName("UTF-16LE"));
    assertThat(pub(file, "--lines --text")).isEqualTo(ExitCode.FAILED);
    assertThat(run.errText()).contains("line 1 is not valid UTF-8", "--encoding UTF-16LE");
    assertThat(published()).isEmpty();

    assertThat(pub(file, "--lines --encoding UTF-16LE")).isZero();
    assertThat(published()).containsExactly("a", "b");
  }

  @Test
  void aShortFirstLineDoesNotWaitForTheSecond() throws IOException {
    try (var writer = new PipedOutputStream();
        var text = new TextInput(new PipedInputStream(writer), null)) {
      writer.write("a\n".getBytes(UTF_8));

      assertThat(text.readNBytes(2)).asString(UTF_8).isEqualTo("a\n");
    }
  }
}
