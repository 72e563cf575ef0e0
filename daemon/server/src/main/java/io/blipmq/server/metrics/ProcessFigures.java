package io.blipmq.server.metrics;

import io.blipmq.gateway.CertificateExpiry;
import java.util.List;
import java.util.Map;

/**
 * The figures that a server has with or without a broker.
 *
 * @param stalls the stalled parts, with their seconds without progress
 * @param droppedLogLines the lines that nobody read from standard output
 * @param certificates the TLS files in use
 */
record ProcessFigures(
    Map<Watchdog.Part, Long> stalls, long droppedLogLines, List<CertificateExpiry> certificates) {
  /** Creates the figures of a server without TLS. */
  ProcessFigures(Map<Watchdog.Part, Long> stalls, long droppedLogLines) {
    this(stalls, droppedLogLines, List.of());
  }
}
