package io.blipmq.server.metrics;

import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** Writes the process's metrics; those of the JVM have the names that common dashboards use. */
final class ProcessMetrics {
  private static final Path STATUS = Path.of("/proc/self/status");
  private static final double MILLIS = 1e3;
  private static final int KIB = 1_024;

  private ProcessMetrics() {}

  static void write(Exposition out, ProcessFigures figures) {
    out.family(
        "blipmq_stalled_seconds",
        Exposition.Type.GAUGE,
        "How long a stalled part has made no progress; otherwise 0.");
    for (Watchdog.Part part : Watchdog.Part.values()) {
      long seconds = figures.stalls().getOrDefault(part, 0L);
      out.sample("blipmq_stalled_seconds", seconds, "part", part.label());
    }
    out.counter(
        "blipmq_log_lines_dropped_total",
        "Log lines dropped because standard output was not read.",
        figures.droppedLogLines());
    CertificateMetrics.write(out, figures.certificates(), Instant.now());
    out.counter(
        "blipmq_threads_failed_total",
        "Threads that a failure has ended.",
        figures.failedThreads());
    out.counter(
        "blipmq_tasks_failed_total",
        "Internal tasks that have failed; their threads went on.",
        figures.failedTasks());
    Runtime runtime = Runtime.getRuntime();
    out.gauge(
            "process_start_time_seconds",
            "When the process started, in seconds since 1970.",
            ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS)
        .gauge(
            "process_resident_memory_bytes",
            "Resident memory; 0 if the system does not report it.",
            residentBytes())
        .gauge("jvm_heap_used_bytes", "Heap in use.", runtime.totalMemory() - runtime.freeMemory())
        .gauge("jvm_heap_max_bytes", "Maximum heap size.", runtime.maxMemory())
        .gauge(
            "jvm_threads_current",
            "Platform threads.",
            ManagementFactory.getThreadMXBean().getThreadCount());
    out.family(
        "jvm_gc_collection_seconds", Exposition.Type.SUMMARY, "Time spent in garbage collection.");
    for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
      out.sample(
              "jvm_gc_collection_seconds_sum",
              Math.max(0, gc.getCollectionTime()) / MILLIS,
              "gc",
              gc.getName())
          .sample(
              "jvm_gc_collection_seconds_count",
              Math.max(0, gc.getCollectionCount()),
              "gc",
              gc.getName());
    }
  }

  private static long residentBytes() {
    try {
      List<String> lines = Files.isReadable(STATUS) ? Files.readAllLines(STATUS) : List.of();
      return lines.stream()
              .filter(line -> line.startsWith("VmRSS:"))
              .map(line -> line.replaceAll("[^0-9]", ""))
              .mapToLong(Long::parseLong)
              .findFirst()
              .orElse(0)
          * KIB;
    } catch (IOException | NumberFormatException e) {
      return 0;
    }
  }
}
