package io.blipmq.connectors.webhook;

import java.time.Instant;
import java.util.Optional;

/**
 * The state and counters of a webhook. For its backlog, see the lag of its group.
 *
 * @param delivered the number of requests that the server accepted
 * @param failed the number of requests that failed
 * @param failure why the last request failed; empty if it succeeded
 * @param pausedUntil when the webhook resumes after a pause; empty if it is not paused
 */
public record WebhookStats(
    long delivered, long failed, Optional<String> failure, Optional<Instant> pausedUntil) {}
