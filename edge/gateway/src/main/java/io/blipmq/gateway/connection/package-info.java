/**
 * What all protocols share: types only, which the protocol packages and the gateway import.
 *
 * <pre>
 *   Protocol ──▶ Connection, StreamConnection ──▶ GatewayServices (broker, limits, authenticator, stats)
 *                        │        ▲
 *                        │        │ Mailbox: what other threads have to tell it
 *                        ▼        │ HandshakeTimeout, ShutdownEvent: what the gateway tells it
 *                    OutboundBuffer ◀─┬─ FeedScheduler ◀── Feed × n ◀── engine
 *                        │            └─ PublishAnswers, in the order of the publishes ◀── engine
 *                        ▼
 *                     socket
 * </pre>
 *
 * {@code Connection} has the life cycle and the keys of every protocol. {@code StreamConnection}
 * adds buffers, back pressure and limits for all protocols but HTTP, whose codec is Netty's.
 *
 * <p>Keys and permissions are in the package {@code auth}, settings in {@code config}.
 *
 * <p>{@code PendingInput} keeps a connection open until what its peer has sent is handled. A
 * protocol gives the reason for each close, refusal and drop to {@code ClientConnection}, and
 * {@code Incidents} counts and logs it.
 *
 * <p>A connection belongs to one event loop at a time, which never blocks: everything of a
 * connection runs there, but {@link io.blipmq.gateway.connection.Mailbox#post}. It may move to
 * another loop between two tasks, so nothing here keeps an event loop; {@code ChannelExecutor}
 * finds the one that is right.
 *
 * <pre>
 *   EventLoops ── how busy is each? ──▶ LoopBalance (FewestLoops) ── so many go there ──▶ ChannelExecutor
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.connection;

import org.jspecify.annotations.NullMarked;
