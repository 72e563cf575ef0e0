package io.blipmq.gateway.frame;

import io.blipmq.gateway.connection.OutboundBuffer;
import io.netty.channel.ChannelHandlerContext;

/** What {@link AdminRequests} needs of its connection. On the connection's event loop. */
record ConnectionParts(ChannelHandlerContext ctx, OutboundBuffer outbound) {}
