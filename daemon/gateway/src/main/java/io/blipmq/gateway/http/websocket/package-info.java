/**
 * WebSocket [RFC 6455], which carries another of the gateway's protocols as its sub-protocol. That
 * protocol's handler sees a plain stream of bytes, as it would from a socket.
 *
 * <pre>
 *   socket ──▶ frame decoder ──▶ Bridge ── bytes ──▶ handler of the sub-protocol
 *          ◀──  FrameWriter  ◀──        ◀── bytes ──
 *               PacketBridge: binary frames are a stream of bytes, each packet back is one (mqtt)
 *               LineBridge:   a text message is a line (blipmq.jsonlines)
 * </pre>
 *
 * <p>Netty's frame encoder writes only the control frames.
 */
@NullMarked
package io.blipmq.gateway.http.websocket;

import org.jspecify.annotations.NullMarked;
