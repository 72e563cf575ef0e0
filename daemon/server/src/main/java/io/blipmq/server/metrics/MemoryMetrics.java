package io.blipmq.server.metrics;

import io.blipmq.core.registry.MemoryStats;

/** The metrics of who holds the memory, and of the order in which it gives way. Stateless. */
final class MemoryMetrics {
  private static final String HELD = "blipmq_memory_held_bytes";
  private static final String RECLAIMED = "blipmq_memory_reclaimed_bytes_total";
  private static final String REFUSED = "blipmq_memory_refused_total";

  private MemoryMetrics() {}

  static void write(Exposition out, MemoryStats stats) {
    out.family(HELD, Exposition.Type.GAUGE, "Memory in use, by the kind of its holder.");
    stats.heldBytes().forEach((holder, bytes) -> out.sample(HELD, bytes, "holder", holder.label()));
    out.gauge(
        "blipmq_memory_state_limit_bytes",
        "Memory that topics, subscriptions, sessions and retained messages may use.",
        stats.stateLimitBytes());
    out.family(RECLAIMED, Exposition.Type.COUNTER, "Memory that has given way, by step.");
    stats
        .reclaimedBytes()
        .forEach((step, bytes) -> out.sample(RECLAIMED, bytes, "step", step.label()));
    out.family(REFUSED, Exposition.Type.COUNTER, "Requests refused for lack of memory.")
        .sample(REFUSED, stats.refusedMessages(), "what", "message")
        .sample(REFUSED, stats.refusedState(), "what", "state");
  }
}
