/**
 * Delivers messages: subscriptions, their consumers, and every message from its first delivery
 * until it is settled. The state of a message does not leave this package;
 * docs/internals/how-it-works.md has a drawing of the states.
 *
 * <pre>
 *   ConsumerState ─poll─▶ Dispatcher ─▶ Cursor ─▶ Backlog, PendingMessages ─▶ DeliveryAdmission
 *         └──────settle─▶ Dispositions ─▶ Redeliveries          │
 *                               └──────────────┴─▶ UnackedMessages.move ◀─ DropRules
 *
 *   a subscription   Subscription, Cursors, Consumers, Positions, SubscriptionJournal, GroupFilter
 *   a cursor         Cursor, CursorParts, AwakeCursors, CursorUpkeep
 *   a consumer       ConsumerState, Poller, AckDeadlines, InFlightRuns; ConnectedConsumer, Pace
 *   unread messages  Backlog, BacklogPosition, BacklogReader, BacklogScheduler, BacklogHead,
 *                    ArrivalMerge
 *   without a group  SubscriberState, Bookmark, BookmarkSeek, GapDetector, RemovalQueue
 *   wide patterns    TailMemberships, TailMember, TailWindow, TailCursors, TailTurn, PairCounters
 *   read messages    UnackedMessage, EntryState, KeyLanes, UnackedMemory, OutOfTurnMessages
 *   long waits       DeferredMessages, PositionReader, OffsetSet, OffsetRuns
 *   failures         Redeliveries, DeadLetters, DeadLetterWrite; Worker, Isolation, WaitingSuspects
 *   leases           Leases, Lease, LeaseOwner, LeaseWaiter: for HTTP and Redis clients
 *   restarts         DeliveryRecorder, DeliveryGate, KeptLeases, LeaseClaim, CursorRecovery
 *   operations       JobControl, CursorSeek, RangeSettlement
 *   reports          SubscriptionReport, MessageLocator, ActiveJobs, WaitingMessages, StallTracker,
 *                    ExpiredMessages
 * </pre>
 *
 * <p>Four rules hold the package together:
 *
 * <ul>
 *   <li>Only {@code UnackedMessages.move} changes the state of an entry and its collections.
 *   <li>Only {@code DropRules} says whether a message has ended without an answer.
 *   <li>Only {@code DeliveryAdmission} says whether a message may go to a consumer.
 *   <li>Every answer of a worker is a {@code Disposition}.
 * </ul>
 *
 * <p>A lease is a delivery that belongs to a name instead of a connection. Its owner is a role of
 * an ordinary consumer, so admission, deadlines and key order apply as for any other. A message
 * that waits long becomes a <i>position</i>: its payload stays in the journal until it can be
 * delivered. Figures and statuses never visit the positions.
 *
 * <p>The subpackages hide what is stored: {@code attempt} for messages that have come back, and
 * {@code outcome} for those that have ended. {@code tail} has the index that the subscribers of a
 * wide pattern share, and {@code status} the values of the reports.
 *
 * <p>One lock for each subscription; consumers poll on their own threads. A subscription may call a
 * partition while it holds its lock, never the other way round. Calls to other components (dead
 * letters, other consumers' signals) are made after unlocking.
 */
@NullMarked
package io.blipmq.core.delivery;

import org.jspecify.annotations.NullMarked;
