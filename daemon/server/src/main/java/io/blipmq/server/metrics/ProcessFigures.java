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
 * @param failedThreads the threads that a failure has ended
 * @param failedTasks the failures that their threads have survived
 */
record ProcessFigures(
    Map<Watchdog.Part, Long> stalls,
    long droppedLogLines,
    List<CertificateExpiry> certificates,
    long failedThreads,
    long failedTasks) {
  /** Creates the figures of a server without TLS or failures. */
  ProcessFigures(Map<Watchdog.Part, Long> stalls, long droppedLogLines) {
    this(stalls, droppedLogLines, List.of(), 0, 0);
  }
}
