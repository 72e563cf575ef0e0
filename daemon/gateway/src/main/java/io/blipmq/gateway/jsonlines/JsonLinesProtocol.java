package io.blipmq.gateway.jsonlines;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;

/** The JSON lines protocol. One for all connections of a gateway; any thread. */
public final class JsonLinesProtocol implements Protocol {
  /** Input counts as text after this many text bytes, or earlier at the end of a line. */
  private static final int TEXT_BYTES = 4;

  private final SingleDeliveries singles = new SingleDeliveries();

  @Override
  public String name() {
    return "jsonlines";
  }

  /**
   * Matches a brace, or anything else that begins like UTF-8 text. Binary protocols have a control
   * character among their first bytes, or begin with a byte that cannot start a text.
   */
  @Override
  public Match match(ByteBuf first) {
    int start = first.readerIndex();
    if (first.getByte(start) == '{') {
      return Match.YES;
    }
    if (!beginsText(first.getUnsignedByte(start))) {
      return Match.NO;
    }
    int end = start + Math.min(TEXT_BYTES, first.readableBytes());
    boolean line = false;
    for (int i = start; i < end; i++) {
      int b = first.getUnsignedByte(i);
      line |= b == '\n';
      if (b < ' ' && b != '\t' && b != '\r' && b != '\n') {
        return Match.NO;
      }
    }
    return line || end - start == TEXT_BYTES ? Match.YES : Match.MORE;
  }

  private static boolean beginsText(int b) {
    boolean space = b == '\t' || b == '\n' || b == '\r';
    return space || (b >= ' ' && b < 0x7F) || (b >= 0xC2 && b <= 0xF4);
  }

  @Override
  public boolean showsKeys() {
    return false;
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    return new JsonLinesConnection(services, singles);
  }
}
