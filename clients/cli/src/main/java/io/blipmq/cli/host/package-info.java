/**
 * Makes the JVM follow the machine that it runs on, and not the one on which a release was built.
 *
 * <pre>
 *   Host ─┬─▶ PemTrust          the system's certificate authorities
 *         └─▶ SystemZoneRules ─┬─▶ ZoneFolder     /usr/share/zoneinfo
 *                              ├─▶ TzifDecoder ──▶ PosixZone
 *                              └─▶ JavaZones      the runtime's own zones
 * </pre>
 *
 * <p>The main thread calls {@link io.blipmq.cli.host.Host} once, before anything uses TLS, time
 * zones or DNS. Libraries and embedded brokers never change these settings: they belong to the
 * program that owns the JVM.
 */
@NullMarked
package io.blipmq.cli.host;

import org.jspecify.annotations.NullMarked;
