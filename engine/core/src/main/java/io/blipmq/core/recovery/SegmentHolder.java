package io.blipmq.core.recovery;

import java.util.Optional;

/**
 * Who has still to settle something that a segment of the log has.
 *
 * @param segment the number of its first record
 * @param group empty if nobody has, and the topic keeps it: by its retention, or as dead letters
 */
public record SegmentHolder(long segment, String topic, Optional<String> group) {}
