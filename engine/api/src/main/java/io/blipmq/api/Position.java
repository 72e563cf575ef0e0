package io.blipmq.api;

import java.time.Duration;

/**
 * The position of a subscription in one partition.
 *
 * @param topic the name of the topic
 * @param partition the zero-based partition number
 * @param committed the offset before which all messages are settled; {@link Consumer#reset} returns
 *     to it, and a group resumes from it after a restart
 * @param next the offset of the next message to be delivered for the first time
 * @param end the offset that the next published message will get
 * @param lag the number of unsettled messages, including those in flight
 * @param oldestUnsettled the age of the oldest unsettled message, or zero if there is none
 */
public record Position(
    String topic,
    int partition,
    long committed,
    long next,
    long end,
    long lag,
    Duration oldestUnsettled) {}
