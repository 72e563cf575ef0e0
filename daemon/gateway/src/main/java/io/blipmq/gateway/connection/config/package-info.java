/**
 * The settings that connections work with: immutable values, which any thread may read.
 *
 * <pre>
 *   Limits, AddressRange           all protocols
 *   HttpConfig ──▶ AllowedHosts    HTTP
 *   MqttConfig                     MQTT
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.connection.config;

import org.jspecify.annotations.NullMarked;
