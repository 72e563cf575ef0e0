package io.blipmq.benchmarks.network;

import io.blipmq.bench.Setup.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** The brokers that stay up for all workloads, and so stay warm. Each starts at its first use. */
final class Brokers implements AutoCloseable {
  private final Path repository;
  private final Path folder;
  private final Map<Key, Running> running = new HashMap<>();

  private record Key(Contender contender, String fsync, Transport transport) {}

  Brokers(Path repository, Path folder) {
    this.repository = repository;
    this.folder = folder;
  }

  /** Returns the shared broker for a workload. One BlipMQ process serves all protocols. */
  Running shared(Contender contender, Workload workload) throws IOException {
    Key key =
        contender.ours()
            ? new Key(Contender.BLIPMQ, workload.fsync(), Transport.TCP)
            : new Key(contender, workload.fsync(), workload.transport);
    Running broker = running.get(key);
    if (broker == null) {
      broker = fresh(contender, workload);
      running.put(key, broker);
    }
    return broker;
  }

  /** Starts a broker that the caller closes. */
  Running fresh(Contender contender, Workload workload) throws IOException {
    return Running.start(contender, repository, folder, workload.fsync(), workload.transport);
  }

  @Override
  public void close() throws IOException {
    for (Running broker : running.values()) {
      broker.close();
    }
  }
}
