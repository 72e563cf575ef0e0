package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import java.util.Optional;

/** One way to speak to the broker. Stateless, or shared by all connections: any thread. */
public interface Protocol {
  /** The most bytes of a connection that are looked at before it is known what it speaks. */
  int MOST_FIRST_BYTES = 16;

  /** What listeners are configured with. */
  String name();

  /** What clients may ask for by ALPN. */
  default String alpn() {
    return name();
  }

  /**
   * Whether a connection that begins so speaks it. The rules of all protocols exclude each other;
   * where one says {@link Match#MORE}, those behind it are not asked yet.
   *
   * @param first at least one byte, to be read by index: the reader index stays
   */
  Match match(ByteBuf first);

  /**
   * Whether its clients can show an API key. One that can't is spoken only where no key is
   * demanded.
   */
  default boolean showsKeys() {
    return true;
  }

  /** Called once, before the first connection: for what a protocol does between connections. */
  default void open(GatewayServices services) {}

  /**
   * A handler for one connection, which gets its bytes from the first one on. It removes {@link
   * HandshakeTimeout} when the peer has introduced itself.
   */
  ChannelHandler handler(GatewayServices services);

  /**
   * Tells a client that this node of a cluster does not lead, as far as the protocol has words for
   * it; then the connection is closed.
   *
   * @param first all that has come, to be read by index
   * @param leader where clients reach the node that leads, as host:port; empty if nobody does
   * @param out for the answer
   * @return false if the answer depends on more, within {@link #MOST_FIRST_BYTES}
   */
  default boolean redirect(ByteBuf first, Optional<String> leader, ByteBuf out) {
    return true;
  }

  /**
   * The least that a length at the beginning can be, an unsigned integer in big-endian order of
   * which perhaps only a part has come.
   */
  static long leastLength(ByteBuf first) {
    long length = 0;
    for (int i = 0; i < Integer.BYTES; i++) {
      int there = i < first.readableBytes() ? first.getUnsignedByte(first.readerIndex() + i) : 0;
      length = length << Byte.SIZE | there;
    }
    return length;
  }

  /** What the first bytes of a connection say about a protocol. */
  enum Match {
    YES,
    NO,
    /** More bytes are needed, at most {@link Protocol#MOST_FIRST_BYTES} in all. */
    MORE;

    /** Yes or no. */
    public static Match of(boolean yes) {
      return yes ? YES : NO;
    }
  }
}
