package io.blipmq.gateway.redis.resp;

import io.blipmq.api.Message;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** Encodes values in the version of RESP that a connection speaks. On its event loop. */
public final class RespWriter {
  private static final int CRLF = '\r' << 8 | '\n';

  private final Supplier<ByteBuf> buffer;

  /** Room for a type byte, the digits and sign of a long, and CR LF. */
  private final byte[] line = new byte[23];

  private boolean resp3;

  /** A writer of RESP2. */
  public RespWriter(Supplier<ByteBuf> buffer) {
    this.buffer = buffer;
  }

  public boolean isResp3() {
    return resp3;
  }

  public void useResp3(boolean use) {
    resp3 = use;
  }

  public RespWriter status(String text) {
    return line('+', text);
  }

  RespWriter error(String text) {
    return line('-', text);
  }

  /** Writes one line. Line breaks become spaces, because errors quote what clients have sent. */
  private RespWriter line(char type, String text) {
    ByteBuf out = buffer.get().writeByte(type);
    out.writeCharSequence(text.replace('\r', ' ').replace('\n', ' '), StandardCharsets.UTF_8);
    out.writeShort(CRLF);
    return this;
  }

  public RespWriter integer(long value) {
    number(':', value);
    return this;
  }

  public RespWriter bulk(byte[] bytes) {
    return bulk(bytes, 0, bytes.length);
  }

  public RespWriter bulk(byte[] bytes, int start, int length) {
    number('$', length).writeBytes(bytes, start, length).writeShort(CRLF);
    return this;
  }

  /** Writes a string as UTF-8. */
  public RespWriter bulk(String text) {
    return bulk(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes a string that has one character for each byte. */
  public RespWriter latin1(String text) {
    return bulk(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Writes a message's payload. */
  public RespWriter bulk(Message message) {
    message.readPayload(this::bulk);
    return this;
  }

  /** Writes a text for people, such as the reply to INFO. */
  public RespWriter verbatim(String text) {
    if (!resp3) {
      return bulk(text);
    }
    byte[] bytes = ("txt:" + text).getBytes(StandardCharsets.UTF_8);
    number('=', bytes.length).writeBytes(bytes).writeShort(CRLF);
    return this;
  }

  public RespWriter nullBulk() {
    return absent('$');
  }

  public RespWriter nullArray() {
    return absent('*');
  }

  private RespWriter absent(char type) {
    if (resp3) {
      buffer.get().writeByte('_').writeShort(CRLF);
    } else {
      number(type, -1);
    }
    return this;
  }

  /** Begins an array; its elements follow. */
  public RespWriter array(int size) {
    number('*', size);
    return this;
  }

  /** Begins a map, which is a flat array in RESP2; keys and values alternate. */
  public RespWriter map(int pairs) {
    number(resp3 ? '%' : '*', resp3 ? pairs : 2L * pairs);
    return this;
  }

  /** Begins a push, which is an array in RESP2. */
  public RespWriter push(int size) {
    number(resp3 ? '>' : '*', size);
    return this;
  }

  private ByteBuf number(char type, long value) {
    int at = line.length;
    line[--at] = '\n';
    line[--at] = '\r';
    long rest = value;
    do {
      line[--at] = (byte) ('0' + Math.abs(rest % 10));
      rest /= 10;
    } while (rest != 0);
    if (value < 0) {
      line[--at] = '-';
    }
    line[--at] = (byte) type;
    return buffer.get().writeBytes(line, at, line.length - at);
  }
}
