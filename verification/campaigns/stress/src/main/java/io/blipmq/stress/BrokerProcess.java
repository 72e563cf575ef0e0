package io.blipmq.stress;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.testkit.daemon.DaemonProcess;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A real broker process that keeps its port across restarts, with access to its statistics. */
final class BrokerProcess extends DaemonProcess {
  private final Path folder;
  private final int sparePort;
  private final HttpClient http =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(5)).build();

  /** Creates a broker whose journal and output go to this folder. */
  BrokerProcess(Path folder, Path jar) {
    super(folder, jar, Duration.ofMinutes(10));
    this.folder = folder;
    sparePort = Ports.reserve();
    settings().put("PORT", Integer.toString(Ports.reserve()));
    settings().put("METRICS_PORT", Integer.toString(Ports.reserve()));
    settings().put("BIND_ADDR", "127.0.0.1");
    settings().put("METRICS_ADDR", "127.0.0.1");
    settings().put("WAL_PATH", folder.resolve("wal").toString());
  }

  /** Sets an environment variable for later starts. */
  BrokerProcess with(String variable, String value) {
    settings().put(variable, value);
    return this;
  }

  /** Adds a JVM flag for later starts. */
  BrokerProcess withJvmFlag(String flag) {
    jvmFlags().add(flag);
    return this;
  }

  /** Sets the network namespace for later starts. */
  BrokerProcess inNamespace(String name) {
    wrapper().addAll(List.of("ip", "netns", "exec", name));
    return this;
  }

  Path journalFolder() {
    return folder.resolve("wal");
  }

  /** Returns a free port other than the broker's two. */
  int sparePort() {
    return sparePort;
  }

  /** Starts the broker and waits until it serves; returns how long that took. */
  Duration start() {
    return beginAndWait();
  }

  /** Returns a new client, which tries to reconnect for the given time. */
  BlipMQ client(Duration reconnects) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + port()).withReconnectLimit(reconnects));
  }

  /** Returns the current sum of a metric over its labels; 0 if there is none. */
  double metric(String name) throws IOException, InterruptedException {
    HttpResponse<String> answer =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort() + "/metrics"))
                .build(),
            HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
    double sum = 0;
    for (String line : answer.body().split("\n", -1)) {
      if (line.startsWith(name + " ") || line.startsWith(name + "{")) {
        sum += Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
      }
    }
    return sum;
  }

  /** Returns the size of the journal's segments, in bytes. */
  long walBytes() {
    try (var files = Files.list(folder.resolve("wal"))) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the broker's used heap, including garbage; 0 if it is not reported. */
  long heapBytes() {
    try {
      return (long) metric("jvm_heap_used_bytes");
    } catch (IOException e) {
      return 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    }
  }

  /** Returns the broker's used heap after a full collection. */
  long liveHeapBytes() {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    try {
      Process command = new ProcessBuilder(jcmd, Long.toString(process().pid()), "GC.run").start();
      command.getInputStream().readAllBytes();
      return heapBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    super.close();
    http.close();
  }
}
