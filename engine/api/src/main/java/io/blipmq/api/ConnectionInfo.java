package io.blipmq.api;

import java.time.Instant;

/**
 * A client's connection; see {@link Admin#connections}.
 *
 * @param id increases with each connection, until the broker restarts or the leader changes
 * @param protocol such as {@code mqtt}; empty until it has been detected
 * @param client the MQTT client ID or the name of a Redis client; otherwise empty
 * @param principal the name of its login
 * @param peer the client's address and port
 * @param since when it was accepted
 */
public record ConnectionInfo(
    long id, String protocol, String client, String principal, String peer, Instant since) {}
