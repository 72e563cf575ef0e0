/**
 * A model of the broker's guarantees. A test reports what it did and saw, and the model throws if a
 * guarantee is violated.
 *
 * <pre>
 *   test ──▶ Promises        topics, messages sent and how that ended, ends of the broker
 *                │
 *                ├─▶ GroupPromises   a named subscription: what it is owed, what it settled
 *                │        │
 *                │        └─▶ Receiver    one consumer of it: what it got and did with it
 *                │
 *                └─▶ SentBatch       messages published as a unit
 * </pre>
 *
 * <p>The model knows messages by number: the text of a message begins with it. It is told events in
 * the order in which they happen; all methods may be called by any thread. It does not run the
 * broker and knows nothing of how it works.
 *
 * <p>It relies on one fact besides the guarantees: a broker's log is a sequence. So if a record is
 * known to be durable, so is everything that was confirmed before that record was sent.
 */
@NullMarked
package io.blipmq.testkit;

import org.jspecify.annotations.NullMarked;
