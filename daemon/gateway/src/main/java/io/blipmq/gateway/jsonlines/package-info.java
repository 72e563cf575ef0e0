/**
 * The JSON lines protocol, as docs/protocols.md describes it. One flat package; only {@link
 * io.blipmq.gateway.jsonlines.JsonLinesProtocol} is seen from outside.
 *
 * <pre>
 *   bytes ──▶ LineSplitter ── line ──▶ CommandParser ── Command ──▶ JsonLinesConnection
 *                                                                    ├─▶ engine
 *                                                                    └─ Cached: the cache
 *   bytes ◀── LineWriter ◀── TopicFeed × n ◀── engine
 *                             └─ SingleDeliveries: who gets a message that is for one
 * </pre>
 *
 * A topic is a topic of the engine, an index the engine's offset, and the cache what the engine has
 * kept of the topic. This package keeps only one thing, in memory: the single-recipient messages
 * that no subscriber has taken yet.
 *
 * <p>A ring of messages for each topic would make the cache exact, but the engine would not account
 * for its memory, and it would lack the messages of other protocols. A group of the engine cannot
 * implement delivery to one subscriber: it shares by credit, not at random, and leaves nothing for
 * subscribers that come later.
 */
@NullMarked
package io.blipmq.gateway.jsonlines;

import org.jspecify.annotations.NullMarked;
