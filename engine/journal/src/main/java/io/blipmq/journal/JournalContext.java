package io.blipmq.journal;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.TopicNames;
import io.blipmq.journal.segment.Checkpoints;
import io.blipmq.journal.segment.LogSegments;
import java.util.Optional;

// style: one component for each part of a journal; nesting them would only add names
/** The components that a journal's threads share. */
record JournalContext(
    Disk disk,
    Syncer syncer,
    LogSegments log,
    Checkpoints checkpoints,
    TopicNames names,
    JournalCounters counters,
    AppendQueue queue,
    Optional<IntervalSync> intervalSync,
    JournalHealth health,
    Reserve reserve) {}
