/**
 * Relays a follower node's clients to the leader, byte for byte.
 *
 * <pre>
 *   client ──▶ RelayedConnection ──▶ Pipe ══ port between nodes ══▶ RelayEntrance ──▶ protocol
 *              on the follower                                      on the leader
 *
 *   follower                                 leader
 *      ── RelayDescriptor's greeting ──▶
 *      ◀── READY ──                          once its broker serves
 *      ◀── TLS handshake ──▶                 if the greeting asks for it
 *      ── Claim ──▶                          who the client is, and where it came in
 *      ◀── the client's bytes ──▶
 *      ── LoginEnd ──▶                       if the client's certificate has ended
 * </pre>
 *
 * <p>The follower terminates the client's TLS, detects its protocol, and opens one connection to
 * the leader for it. No byte of the client is sent before READY, so the follower can try one leader
 * after another without a request being handled twice. Both channels of a client share one event
 * loop. {@link io.blipmq.gateway.relay.Relays} polls for the leader on its own thread. On the
 * leader, {@link io.blipmq.gateway.relay.SilentRelays} closes the connections of a vanished node.
 */
@NullMarked
package io.blipmq.gateway.relay;

import org.jspecify.annotations.NullMarked;
