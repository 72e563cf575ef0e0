/**
 * Sends every request of every protocol with every kind of key, before a reset, and from clients
 * that stall.
 *
 * <pre>
 *   redis.txt, http.txt, … ──▶ Row ── Dialect ── Peer ──▶ SmallBroker ◀── Fixture
 *                                                                           │
 *                                  Key ── permits ──▶ Effect ◀── compares ─ State
 * </pre>
 *
 * <p>Each protocol has a table in this package's resources, and the build fails if the broker
 * offers an operation that no row sends. {@code Row} describes the format. A row does not say which
 * permission it needs: the test observes what a request did, and {@code Key} says who may do that.
 */
@NullMarked
package io.blipmq.system.requests;

import org.jspecify.annotations.NullMarked;
