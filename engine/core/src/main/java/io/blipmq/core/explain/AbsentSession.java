package io.blipmq.core.explain;

import java.time.Duration;

/**
 * An MQTT session that holds segments of the journal while its client is away.
 *
 * @param heldBytes what those segments take
 * @param lag how many messages wait for the client
 */
public record AbsentSession(String client, long heldBytes, long lag, Duration away) {}
