package io.blipmq.cli.shell;

import io.blipmq.api.internal.Printable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Writes UTF-8 text to a terminal, with the characters that {@link Printable} finds unsafe escaped.
 * Tabs and line feeds stay. One thread.
 */
final class PrintableOutput extends OutputStream {
  private final OutputStream terminal;
  private final ByteArrayOutputStream printable = new ByteArrayOutputStream();

  /** The bytes so far of a multi-byte character. No unsafe character has more than three. */
  private final byte[] pending = new byte[3];

  private int pendingBytes;

  PrintableOutput(OutputStream terminal) {
    this.terminal = terminal;
  }

  @Override
  public void write(int unit) throws IOException {
    write(new byte[] {(byte) unit}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int start, int count) throws IOException {
    printable.reset();
    for (int i = start; i < start + count; i++) {
      add(bytes[i] & 0xff);
    }
    printable.writeTo(terminal);
  }

  private void add(int unit) {
    if (pendingBytes > 0 && (unit & 0xc0) != 0x80) {
      printable.write(pending, 0, pendingBytes); // not UTF-8
      pendingBytes = 0;
    }
    pending[pendingBytes++] = (byte) unit;
    int first = pending[0] & 0xff;
    int length = first < 0xc2 || first > 0xef ? 1 : first < 0xe0 ? 2 : 3;
    if (pendingBytes == length) {
      int character =
          first < 0x80 ? first : new String(pending, 0, length, StandardCharsets.UTF_8).charAt(0);
      if (character != '\n' && character != '\t' && Printable.isUnsafe(character)) {
        printable.writeBytes(Printable.escape(character).getBytes(StandardCharsets.US_ASCII));
      } else {
        printable.write(pending, 0, length);
      }
      pendingBytes = 0;
    }
  }

  @Override
  public void flush() throws IOException {
    terminal.flush();
  }
}
