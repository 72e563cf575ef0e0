/**
 * The client for a remote broker. {@code BlipMQ.connect} finds {@link
 * io.blipmq.client.ClientProvider}, which creates a {@code RemoteBroker}. Nothing here is exported;
 * applications see {@code io.blipmq.api} only.
 *
 * <pre>
 *   RemoteBroker ── RemoteTopic ───────▶ Publisher ─ PublishLane ─▶ PublishWindow ──┐
 *        │                                (any thread)              (event loop)    │
 *        ├───────── RemoteConsumer ─▶ Inbox, UnackedDeliveries ◀─▶ Attachment ─────┤
 *        │                                (any thread)              (event loop)    ▼
 *        ├───────── RemoteAdmin  ───────▶ Requests ──────────────────────────▶ Connection ─▶ socket
 *        │                                                                          ▲
 *        └───── ClientSession: Dialer, ClientHandshake, TokenRenewal, Heartbeat ────┘
 * </pre>
 *
 * <p>Each client has one event loop on a daemon thread, from connecting until closing. The
 * application meets it in three places only, each with its own lock that is never held while
 * waiting for the other side: a {@code PublishLane} that collects a topic's publishes, an {@code
 * Inbox} of deliveries, and its {@code UnackedDeliveries}. Futures complete on the event loop, so
 * their callbacks must not wait; blocking methods throw if they are called there.
 *
 * <p>A {@code ClientSession} outlives its connections. When one is lost it reconnects, with
 * exponential backoff and jitter, and restores its state in this order: subscriptions, unconfirmed
 * publishes unchanged and in order, requests that waited. Buffered deliveries are discarded,
 * because the broker delivers them again in order. For a subscriber without a group, a {@code
 * Resumption} keeps the bookmark from which the broker does that.
 */
@NullMarked
package io.blipmq.client;

import org.jspecify.annotations.NullMarked;
