package io.blipmq.core.delivery.attempt;

/**
 * The holder of an in-flight message, in a group that keeps its leases across restarts.
 *
 * @param peer the name of the protocol
 * @param deadlineMillis its ack deadline, which begins again after a restart
 * @param untilMillis the end of an extension, since 1970; 0 if there is none
 */
public record Holder(String peer, String owner, long deadlineMillis, long untilMillis) {}
