package io.blipmq.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The CPU time used by the broker, by this process, and by the whole machine. It comes from Linux's
 * /proc, with a resolution of 10 ms.
 */
public record ProcessorTime(long clockNanos, long brokerNanos, long ownNanos, long allNanos) {
  private static final long NANOS_PER_TICK = 10_000_000;
  private static final String LISTENS = "0A";

  static ProcessorTime now(ProcessHandle broker) {
    return new ProcessorTime(
        System.nanoTime(), nanos(broker), nanos(ProcessHandle.current()), all());
  }

  ProcessorTime since(ProcessorTime before) {
    return new ProcessorTime(
        clockNanos - before.clockNanos,
        brokerNanos - before.brokerNanos,
        ownNanos - before.ownNanos,
        allNanos - before.allNanos);
  }

  /** Returns the average number of cores that other programs used. */
  public double otherCores() {
    return (double) Math.max(0, allNanos - brokerNanos - ownNanos) / clockNanos;
  }

  private static long nanos(ProcessHandle process) {
    return process.info().totalCpuDuration().map(Duration::toNanos).orElse(0L);
  }

  /** The first line is {@code cpu user nice system idle iowait irq softirq steal …}. */
  private static long all() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/stat"))) {
      String[] ticks = lines.findFirst().orElse("").split(" +", -1);
      return Stream.of(1, 2, 3, 6, 7, 8).mapToLong(i -> Long.parseLong(ticks[i])).sum()
          * NANOS_PER_TICK;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns the process that listens on an address, if it is another process on this machine. */
  static Optional<ProcessHandle> listener(InetSocketAddress address) throws IOException {
    InetAddress host = InetAddress.getByName(address.getHostString());
    if (NetworkInterface.getByInetAddress(host) == null) {
      return Optional.empty();
    }
    Set<String> sockets = new HashSet<>();
    for (String table : new String[] {"/proc/net/tcp", "/proc/net/tcp6"}) {
      try (Stream<String> lines = Files.lines(Path.of(table))) {
        // number: local_address remote_address state queues timer retransmits uid timeout inode
        lines
            .map(line -> line.strip().split("[ ]+", -1))
            .filter(words -> words[3].equals(LISTENS))
            .filter(words -> words[1].endsWith(":%04X".formatted(address.getPort())))
            .forEach(words -> sockets.add("socket:[" + words[9] + "]"));
      } catch (IOException e) {
        // This is not Linux, or the address family is disabled.
      }
    }
    return ProcessHandle.allProcesses()
        .filter(process -> has(process, sockets))
        .findFirst()
        .filter(process -> !process.equals(ProcessHandle.current()));
  }

  private static boolean has(ProcessHandle process, Set<String> sockets) {
    Path files = Path.of("/proc", Long.toString(process.pid()), "fd");
    String[] names = files.toFile().list();
    return names != null
        && Arrays.stream(names)
            .anyMatch(name -> {
              try {
                return sockets.contains(Files.readSymbolicLink(files.resolve(name)).toString());
              } catch (IOException e) {
                return false; // the descriptor was closed meanwhile
              }
            });
  }
}
