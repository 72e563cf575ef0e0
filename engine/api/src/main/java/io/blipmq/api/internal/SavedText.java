package io.blipmq.api.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads text files as editors and shells save them: in UTF-8, UTF-16 or UTF-32, with or without a
 * byte order mark, and with any line ends. Stateless.
 */
public final class SavedText {
  /** How many bytes {@link #charset} looks at. */
  public static final int HEAD_BYTES = 4;

  private static final Charset UTF_32BE = Charset.forName("UTF-32BE");
  private static final Charset UTF_32LE = Charset.forName("UTF-32LE");

  private SavedText() {}

  /** Thrown for bytes that are not text; the message names the line and the remedy. */
  public static final class NotTextException extends IOException {
    /** Says that a line is not valid in that encoding. */
    public NotTextException(long line, Charset charset) {
      super("line " + line + " is not valid " + charset + "; save the file as UTF-8");
    }
  }

  /** Reads a whole file, as {@link #decode} does. */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /** Returns the text without a byte order mark, and with a line feed for every line end. */
  public static String decode(byte[] bytes) throws NotTextException {
    Charset charset = charset(bytes);
    CharBuffer chars = CharBuffer.allocate(bytes.length);
    boolean malformed = charset.newDecoder().decode(ByteBuffer.wrap(bytes), chars, true).isError();
    String text = chars.flip().toString().replace("\r\n", "\n").replace('\r', '\n');
    if (malformed) {
      throw new NotTextException(1 + text.chars().filter(c -> c == '\n').count(), charset);
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /**
   * Returns the encoding of a text that begins with these bytes. A byte order mark tells it, or
   * else the zero bytes of the first characters; everything else is UTF-8.
   */
  public static Charset charset(byte[] head) {
    int[] b = new int[HEAD_BYTES];
    for (int i = 0; i < b.length; i++) {
      b[i] = i < head.length ? head[i] & 0xff : -1;
    }
    if (b[0] == 0 && b[1] == 0 && ((b[2] == 0xfe && b[3] == 0xff) || (b[2] == 0 && b[3] > 0))) {
      return UTF_32BE;
    }
    if (b[2] == 0 && b[3] == 0 && ((b[0] == 0xff && b[1] == 0xfe) || (b[0] > 0 && b[1] == 0))) {
      return UTF_32LE;
    }
    if ((b[0] == 0xfe && b[1] == 0xff) || (b[0] == 0 && b[1] > 0 && b[2] == 0 && b[3] > 0)) {
      return StandardCharsets.UTF_16BE;
    }
    if ((b[0] == 0xff && b[1] == 0xfe) || (b[0] > 0 && b[1] == 0 && b[2] > 0 && b[3] == 0)) {
      return StandardCharsets.UTF_16LE;
    }
    return StandardCharsets.UTF_8;
  }
}
