package io.blipmq.core.admin;

import io.blipmq.api.TopicStats;

/**
 * A topic's statistics, for those who need no row for each subscriber of a wide pattern.
 *
 * @param idle how many subscriptions are left out of {@code stats}; see {@link TopicSummaries}
 */
public record TopicSummary(TopicStats stats, int idle) {
  public String name() {
    return stats.name();
  }

  public int subscriptions() {
    return stats.subscriptions().size() + idle;
  }
}
