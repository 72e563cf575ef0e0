package io.blipmq.gateway;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.Origin;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the header of HAProxy's PROXY protocol, version 1 or 2, and then leaves the pipeline. A
 * listener either requires the header or never trusts one: if it guessed, a client behind a proxy
 * that sends none could send its own. On the connection's event loop.
 *
 * <pre>
 *   PROXY TCP4 192.0.2.7 10.0.0.1 51402 7878 CR LF
 *
 *   0           12                13       14       16
 *   +-----------+-----------------+--------+--------+-------------------------------------------+
 *   | signature | version,command | family | length | source, target, their ports, extensions   |
 *   +-----------+-----------------+--------+--------+-------------------------------------------+
 * </pre>
 */
final class ProxyHeaderDecoder extends ByteToMessageDecoder {
  private static final String TEXT = "PROXY ";
  private static final String BINARY = "\r\n\r\n\0\r\nQUIT\n";
  private static final Pattern LINE =
      Pattern.compile("PROXY (?:UNKNOWN.*|TCP[46] (\\S+) \\S+ ([0-9]{1,5}) [0-9]{1,5})\r\n");
  private static final int MAX_LINE_BYTES = 107;
  private static final int FIXED_BYTES = 16;
  private static final int MAX_BINARY_BYTES = 4_096;
  private static final int LOCAL = 0x20;
  private static final int PROXY = 0x21;
  private static final int TCP4 = 0x11;
  private static final int TCP6 = 0x21;

  private final GatewayStats stats;
  private final boolean demanded;

  /**
   * Creates the decoder for one connection.
   *
   * @param demanded false to skip a header if there is one, and to ignore the address in it
   */
  ProxyHeaderDecoder(GatewayStats stats, boolean demanded) {
    this.stats = stats;
    this.demanded = demanded;
  }

  /** Whether the bytes look like the start of a PROXY header. */
  static boolean begins(ByteBuf first) {
    String start = start(first);
    return start.startsWith(TEXT) || start.equals(BINARY);
  }

  private static String start(ByteBuf in) {
    int length = Math.min(in.readableBytes(), BINARY.length());
    return in.toString(in.readerIndex(), length, StandardCharsets.ISO_8859_1);
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    try {
      if (read(in, Origin.of(ctx.channel()))) {
        ctx.pipeline().remove(this);
      }
    } catch (IllegalArgumentException | UnknownHostException e) {
      in.skipBytes(in.readableBytes());
      stats.countProtocolError();
      ClientConnection.of(ctx.channel())
          .closing(Cause.PROTOCOL_ERROR, String.valueOf(e.getMessage()));
      var ignored = ctx.close();
    }
  }

  /** Returns false if more bytes are needed. */
  private boolean read(ByteBuf in, Origin origin) throws UnknownHostException {
    Consumer<InetSocketAddress> found = demanded ? origin::proxied : client -> {};
    require(
        !demanded || origin.isTrustedProxy(),
        "this listener accepts only the proxies in server.trusted_proxies");
    String start = start(in);
    if (start.startsWith(TEXT)) {
      return readLine(in, found);
    }
    if (!TEXT.startsWith(start) && !BINARY.startsWith(start)) {
      require(
          !demanded,
          "this listener has proxy_protocol = true, and the connection has no PROXY header");
      return true;
    }
    return in.readableBytes() >= FIXED_BYTES && readBinary(in, found);
  }

  private static boolean readLine(ByteBuf in, Consumer<InetSocketAddress> found) {
    int end = in.bytesBefore(Math.min(in.readableBytes(), MAX_LINE_BYTES), (byte) '\n');
    if (end < 0) {
      require(in.readableBytes() < MAX_LINE_BYTES, "the PROXY header is too long");
      return false;
    }
    Matcher line = LINE.matcher(in.readCharSequence(end + 1, StandardCharsets.ISO_8859_1));
    require(line.matches(), "the PROXY header cannot be read");
    if (line.group(1) != null) {
      InetAddress client = NetUtil.createInetAddressFromIpAddressString(line.group(1));
      require(client != null, "the PROXY header has no IP address");
      found.accept(new InetSocketAddress(client, Integer.parseInt(line.group(2))));
    }
    return true;
  }

  /** Reads a version 2 header. Health checks and non-TCP clients keep the proxy's address. */
  private static boolean readBinary(ByteBuf in, Consumer<InetSocketAddress> found)
      throws UnknownHostException {
    int fields = in.readerIndex() + BINARY.length();
    int command = in.getUnsignedByte(fields);
    int family = in.getUnsignedByte(fields + 1);
    int length = in.getUnsignedShort(fields + 2);
    require(
        command == LOCAL || command == PROXY, "the PROXY header has an unknown version or command");
    require(length <= MAX_BINARY_BYTES, "the PROXY header is too long");
    if (in.readableBytes() < FIXED_BYTES + length) {
      return false;
    }
    ByteBuf body = in.skipBytes(FIXED_BYTES).readSlice(length);
    if (command == PROXY && (family == TCP4 || family == TCP6)) {
      int size = family == TCP4 ? 4 : 16;
      require(length >= 2 * (size + Short.BYTES), "the PROXY header is too short");
      InetAddress client = InetAddress.getByAddress(ByteBufUtil.getBytes(body, 0, size));
      found.accept(new InetSocketAddress(client, body.getUnsignedShort(2 * size)));
    }
    return true;
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
