package io.blipmq.core.delivery.attempt;

/**
 * How a message's last failed attempt ended.
 *
 * @param cause {@code failed}, {@code deadline} or {@code worker-lost}
 * @param detail the worker's text, which can quote the message, or the broker's; may be empty
 * @param timeMillis when the attempt ended, since 1970
 */
public record Failure(String cause, String detail, long timeMillis) {}
