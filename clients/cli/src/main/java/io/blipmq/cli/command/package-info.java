/**
 * What the commands share: the global options, the connections to the broker, and tables.
 *
 * <pre>
 *   Blipmq (options of all commands) ─┬─▶ BlipMQ     the native protocol
 *                                     └─▶ HttpApi    the HTTP API
 *   Listing ──▶ TextTable
 * </pre>
 */
@NullMarked
package io.blipmq.cli.command;

import org.jspecify.annotations.NullMarked;
