package io.blipmq.server.metrics;

import java.util.Map;

/**
 * The figures that a server has with or without a broker.
 *
 * @param stalls the stalled parts, with their seconds without progress
 * @param droppedLogLines the lines that nobody read from standard output
 */
record ProcessFigures(Map<Watchdog.Part, Long> stalls, long droppedLogLines) {}
