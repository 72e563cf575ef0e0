package io.blipmq.connectors.bridge;

import java.util.Optional;

/**
 * The state and counters of a bridge. For its backlog, see the lag of its groups.
 *
 * @param connected whether the bridge is connected to the remote broker
 * @param sent the number of messages confirmed by the remote broker
 * @param received the number of messages confirmed by the local broker
 * @param refused the number of messages refused by either broker, for example as too large, or
 *     {@linkplain Bridge#dropped dropped}
 * @param failure why the last connection ended or could not be established; empty while connected
 */
public record BridgeStats(
    boolean connected, long sent, long received, long refused, Optional<String> failure) {}
