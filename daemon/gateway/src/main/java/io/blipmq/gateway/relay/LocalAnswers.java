package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;

/**
 * The requests of one protocol that a follower answers itself instead of relaying them. A
 * connection's first bytes decide; the reader index must not change. Used on the connection's event
 * loop.
 */
public interface LocalAnswers {
  /** Whether the follower answers this connection, even though there is a leader. */
  Protocol.Match wanted(ByteBuf first);

  /**
   * Whether to report "no leader" when the wait for a leader times out. Otherwise the connection is
   * closed: many clients give up after a refusal, and connect again after a close.
   */
  boolean reportsNoLeader(ByteBuf first);

  /** The handler that answers. */
  ChannelHandler handler();

  /** Takes ownership of the first bytes, and returns the bytes to give to that handler instead. */
  ByteBuf adapt(ByteBuf first);
}
