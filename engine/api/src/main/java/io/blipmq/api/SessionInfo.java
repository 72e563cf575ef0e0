package io.blipmq.api;

/**
 * A persistent MQTT session; see {@link Admin#sessions}.
 *
 * @param id its unique name: the client ID, and for the subject of a JWT also a digest
 * @param client the client ID that the device uses
 * @param principal the name of the login that owns it; empty if anyone may resume it
 * @param connected whether its client is connected
 * @param queued the number of messages that wait for it
 */
public record SessionInfo(
    String id, String client, String principal, boolean connected, long queued) {}
