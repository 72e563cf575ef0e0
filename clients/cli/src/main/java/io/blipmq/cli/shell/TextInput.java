package io.blipmq.cli.shell;

import io.blipmq.api.internal.SavedText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Converts a stream of text to UTF-8 without byte order marks, with a line feed for every line end.
 * It passes each line on as soon as it has arrived. Bytes that are not valid in the encoding end it
 * with a {@link CommandException}, after everything before them has been read. One thread.
 */
public final class TextInput extends InputStream {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final InputStream in;
  private final ByteBuffer undecoded = ByteBuffer.allocate(CHUNK_BYTES);
  private final CharBuffer chars = CharBuffer.allocate(2 * CHUNK_BYTES);
  private @Nullable CharsetDecoder decoder;
  private ByteArrayInputStream ready = new ByteArrayInputStream(new byte[0]);
  private char previous = '\n';
  private long line = 1;
  private boolean ended;
  private @Nullable CommandException failure;

  /** Reads in the given encoding, or else in the Unicode encoding detected from the first bytes. */
  public TextInput(InputStream in, @Nullable Charset charset) {
    this.in = in;
    this.decoder = charset == null ? null : charset.newDecoder();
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
    while (ready.available() == 0) {
      if (failure != null) {
        throw failure;
      }
      if (ended) {
        return false;
      }
      int count = in.read(undecoded.array(), undecoded.position(), undecoded.remaining());
      ended = count < 0;
      undecoded.position(undecoded.position() + Math.max(0, count));
      if (decoder == null && showsEncoding()) {
        byte[] head = Arrays.copyOf(undecoded.array(), undecoded.position());
        decoder = SavedText.charset(head).newDecoder();
      }
      if (decoder != null) {
        decode(decoder);
      }
    }
    return true;
  }

  /**
   * Returns whether the encoding can be detected. A short first line in ASCII is enough, so that it
   * does not wait for the second.
   */
  private boolean showsEncoding() {
    int length = undecoded.position();
    return ended
        || length >= SavedText.HEAD_BYTES
        || (length > 0 && undecoded.get(length - 1) == '\n' && isAscii(length));
  }

  private boolean isAscii(int length) {
    for (int i = 0; i < length; i++) {
      if (undecoded.get(i) <= 0) {
        return false;
      }
    }
    return true;
  }

  private void decode(CharsetDecoder from) {
    boolean invalid = from.decode(undecoded.flip(), chars.clear(), ended).isError();
    undecoded.compact();
    var text = new StringBuilder(chars.flip().length());
    while (chars.hasRemaining()) {
      char next = chars.get();
      if (next == '\r' || (next == '\n' && previous != '\r')) {
        text.append('\n');
        line++;
      } else if (next != '\n' && !(next == '\uFEFF' && previous == '\n')) {
        // Files that were joined with cat have a mark at the beginning of each.
        text.append(next);
      }
      previous = next;
    }
    ready = new ByteArrayInputStream(text.toString().getBytes(StandardCharsets.UTF_8));
    if (invalid) {
      failure =
          new CommandException(
              ExitCode.FAILED,
              "line "
                  + line
                  + " is not valid "
                  + from.charset()
                  + "; specify the file's encoding, for example --encoding windows-1252");
    }
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
