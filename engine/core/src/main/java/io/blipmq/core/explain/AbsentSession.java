package io.blipmq.core.explain;

import java.time.Duration;

/**
 * An MQTT session that keeps journal segments from being deleted while its client is offline.
 *
 * @param heldBytes the size of those segments
 * @param lag how many messages wait for the client
 */
public record AbsentSession(String client, long heldBytes, long lag, Duration away) {}
