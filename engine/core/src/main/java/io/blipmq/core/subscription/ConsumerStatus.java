package io.blipmq.core.subscription;

import java.time.Duration;

/**
 * The status of a consumer.
 *
 * @param peer as {@link ConsumerState#peer}
 * @param credit how many more messages it may take now
 * @param inFlight the number of its unsettled messages
 * @param oldest how long it has had the oldest of them; zero if it has none
 */
public record ConsumerStatus(String peer, long credit, int inFlight, Duration oldest) {}
