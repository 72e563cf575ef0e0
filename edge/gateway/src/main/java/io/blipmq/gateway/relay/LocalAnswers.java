package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;

/**
 * What a follower answers itself in one protocol, instead of relaying it. The first bytes of a
 * connection decide; they are read by index. On the connection's event loop.
 */
public interface LocalAnswers {
  /** Whether the follower answers this connection, even though there is a leader. */
  Protocol.Match wanted(ByteBuf first);

  /**
   * Whether to say that nobody leads when the wait for a leader is over. Otherwise the connection
   * is closed: many clients give up after a refusal, and connect again after a close.
   */
  boolean reportsNoLeader(ByteBuf first);

  /** The handler that answers. */
  ChannelHandler handler();

  /** What that handler gets in the place of the first bytes, which this method takes over. */
  ByteBuf adapt(ByteBuf first);
}
