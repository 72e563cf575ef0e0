package io.blipmq.core.subscription;

import java.time.Duration;

/**
 * How a subscription gets on with all of its topics together.
 *
 * @param consumers how many are attached
 * @param lag messages that are not settled, those in flight included
 * @param inFlight messages that its consumers have
 * @param alone how long it has had no consumer; zero if it has one
 * @param stuck how long no consumer has answered although something is due; zero if that is not so
 * @param polled whether its consumers are single requests, which come and go
 */
public record Progress(
    int consumers, long lag, long inFlight, Duration alone, Duration stuck, boolean polled) {}
