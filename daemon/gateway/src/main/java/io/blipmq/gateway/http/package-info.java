/**
 * HTTP/1.1: the connection, its requests and responses. The routes are in {@code api}, and the
 * upgrade is in {@code websocket}. Both import this package, and the gateway wires the three
 * together.
 *
 * <pre>
 *   bytes ──▶ RequestGate ─▶ HttpRequestDecoder ──▶ HttpConnection ── head ──▶ RequestAdmission (origin, route,
 *             waits while              one part              │                    key, length)
 *             a request is             at a time             ├── body ──▶ Exchange ──▶ Endpoint
 *             being answered                                 │
 *   socket ◀── HttpResponseEncoder ◀── ResponseWriter ◀──────┴── Response, or a stream of parts
 * </pre>
 *
 * <p>A connection runs on its event loop, which never blocks: endpoints answer later, through the
 * connection's mailbox. A connection holds one body and 64 KiB of pipelined input; all incoming
 * bodies share one budget.
 *
 * <p>Netty's own handlers do not fit: {@code HttpObjectAggregator} reads a body before its sender
 * is known, and {@code CorsHandler} and {@code WebSocketServerProtocolHandler} answer by
 * themselves, out of order.
 *
 * <p>The metrics port is the same server with other routes and its own event loop, so a probe is
 * answered while clients keep the broker busy. A connection beyond its limit replaces the oldest
 * one, so unfinished requests cannot keep a probe out.
 */
@NullMarked
package io.blipmq.gateway.http;

import org.jspecify.annotations.NullMarked;
