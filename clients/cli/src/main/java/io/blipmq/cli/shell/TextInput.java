package io.blipmq.cli.shell;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/**
 * Converts a stream of text to UTF-8 without byte order marks, with a line feed for every line end.
 * It passes each line on as soon as it has arrived. Bytes that are not text in the encoding end it
 * with a {@link CommandException}, after everything before them has been read. One thread.
 */
public final class TextInput extends InputStream {
  private static final int MAX_MARK_BYTES = 4;

  /** Replaces invalid bytes. Text has no NUL, but UTF-16 that is read as UTF-8 has many. */
  private static final char NOT_TEXT = '\0';

  private final BufferedInputStream in;
  private final char[] chars = new char[8 << 10];
  private @Nullable Charset charset;
  private @Nullable Reader reader;
  private ByteArrayInputStream ready = new ByteArrayInputStream(new byte[0]);
  private char previous = '\n';
  private long line = 1;

  /** Reads in the given encoding, or else in the {@link #markedEncoding}. */
  public TextInput(InputStream in, @Nullable Charset charset) {
    this.in = new BufferedInputStream(in);
    this.charset = charset;
  }

  /** Returns the encoding that a byte order mark names, or else UTF-8. */
  private Charset markedEncoding() throws IOException {
    in.mark(MAX_MARK_BYTES);
    // This reader would hold back a short first line until the second arrives, so it reads no text.
    var marked = new YamlUnicodeReader(in);
    var ignored = marked.read(new char[0]);
    in.reset();
    return marked.getEncoding();
  }

  @Override
  public int read() throws IOException {
    return isReady() ? ready.read() : -1;
  }

  @Override
  public int read(byte[] array, int start, int length) throws IOException {
    return length == 0 ? 0 : isReady() ? ready.read(array, start, length) : -1;
  }

  private boolean isReady() throws IOException {
    if (reader == null) {
      charset = charset == null ? markedEncoding() : charset;
      reader =
          new InputStreamReader(
              in,
              charset
                  .newDecoder()
                  .onMalformedInput(CodingErrorAction.REPLACE)
                  .onUnmappableCharacter(CodingErrorAction.REPLACE)
                  .replaceWith(String.valueOf(NOT_TEXT)));
    }
    while (ready.available() == 0) {
      if (previous == NOT_TEXT) {
        throw new CommandException(
            ExitCode.FAILED,
            ("line %d is not valid %s text; specify the file's encoding, for example"
                    + " --encoding windows-1252 or --encoding UTF-16LE")
                .formatted(line, charset));
      }
      int count = reader.read(chars);
      if (count < 0) {
        return false;
      }
      ready = new ByteArrayInputStream(lines(count).getBytes(StandardCharsets.UTF_8));
    }
    return true;
  }

  /** Returns the characters that were read, up to the first that is not text. */
  private String lines(int count) {
    var text = new StringBuilder(count);
    for (int i = 0; i < count && previous != NOT_TEXT; i++) {
      char next = chars[i];
      if (next == '\r' || (next == '\n' && previous != '\r')) {
        text.append('\n');
        line++;
      } else if (next != '\n' && next != NOT_TEXT && !(next == '\uFEFF' && previous == '\n')) {
        // Files that were joined with cat have a mark at the beginning of each.
        text.append(next);
      }
      previous = next;
    }
    return text.toString();
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
