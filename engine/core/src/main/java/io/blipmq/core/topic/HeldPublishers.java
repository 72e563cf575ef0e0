package io.blipmq.core.topic;

import java.time.Duration;
import java.util.Optional;

/**
 * Describes the publishers that a full partition blocks or refuses.
 *
 * @param since how long the partition has accepted nothing
 * @param behind the reader that is furthest behind; empty if there is none
 */
public record HeldPublishers(Duration since, Optional<PartitionReader> behind) {}
