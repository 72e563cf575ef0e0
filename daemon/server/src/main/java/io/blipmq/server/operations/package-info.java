/**
 * Administration of the daemon: operations of the HTTP API that know its configuration and its
 * journal, and the API keys that are added while it runs. Everything else of the API is in the
 * gateway, which serves these beside its own.
 *
 * <pre>
 *   BlipServer ──▶ DaemonRequests ── routes ──▶ Gateway
 *       │                │
 *       │                ▼
 *       └──────▶ Keys ◀── KeyRequests
 * </pre>
 */
@NullMarked
package io.blipmq.server.operations;

import org.jspecify.annotations.NullMarked;
