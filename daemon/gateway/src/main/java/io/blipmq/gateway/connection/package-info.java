/**
 * The connection layer that all protocols share.
 *
 * <pre>
 *   Protocol ──▶ Connection, StreamConnection ──▶ GatewayServices (broker, limits, authenticator, stats)
 *                        │        ▲
 *                        │        │ Mailbox: notifications from other threads
 *                        ▼        │ HandshakeTimeout, ShutdownEvent: events from the gateway
 *                    OutboundBuffer ◀─┬─ FeedScheduler ◀── Feed × n ◀── engine
 *                        │            └─ PublishAnswers, in the order of the publishes ◀── engine
 *                        ▼
 *                     socket
 * </pre>
 *
 * {@code Connection} handles the life cycle and API keys for every protocol. {@code
 * StreamConnection} adds buffers, back pressure and limits for all protocols but HTTP, whose codec
 * is Netty's.
 *
 * <p>Keys and permissions are in the package {@code auth}, settings in {@code config}.
 *
 * <p>{@code PendingInput} keeps a connection open until its received input has been handled. A
 * protocol gives the reason for each close, refusal and drop to {@code ClientConnection}, and
 * {@code Incidents} counts and logs it. {@code Presence} reports logins and ends. In a shutdown,
 * {@code CleanStop} waits for running jobs, and then sends the subscribers their last messages.
 *
 * <p>A connection belongs to one event loop at a time, which never blocks: all of a connection's
 * code runs there, except {@link io.blipmq.gateway.connection.Mailbox#post}. It may move to another
 * loop between two tasks, so nothing here keeps an event loop; {@code ChannelExecutor} finds the
 * current one. {@code LoopScheduler} decides which sockets a loop serves in each turn.
 *
 * <pre>
 *   EventLoops ── load ──▶ balance.LoopBalance ── moves ──▶ ChannelExecutor
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.connection;

import org.jspecify.annotations.NullMarked;
