package io.blipmq.wire;

import io.blipmq.api.Durability;
import io.blipmq.api.Routing;

/**
 * The fields of a PUBLISH frame that apply to all its messages.
 *
 * @param unit whether all messages must go to one partition, and be accepted or refused together
 * @param atLeast the durability required before the confirmation; {@link Durability#MEMORY} leaves
 *     it to the server's policy
 * @param deadlineMillis how long the server may wait for room; 0 for its default
 * @param producer the id by which the server recognizes resent frames; 0 for none
 * @param sequence the frame's sequence number, which increases for each producer
 * @param waits whether the server may wait for room, instead of refusing immediately
 * @param routing how each message's partition is chosen
 */
public record PublishHeader(
    boolean unit,
    Durability atLeast,
    int deadlineMillis,
    long producer,
    long sequence,
    boolean waits,
    Routing routing) {}
