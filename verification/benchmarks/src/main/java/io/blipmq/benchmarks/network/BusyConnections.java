package io.blipmq.benchmarks.network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * Many MQTT connections, each of which publishes to its own topic and receives it. One thread
 * serves them all, and spreads the publishes evenly. A latency counts from when its message was
 * due, not from when it was sent.
 */
final class BusyConnections implements AutoCloseable {
  /** The interval for polling for messages while no publish is due. */
  private static final long LOOK_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Selector selector = Selector.open();
  private final List<BusyConnection> connections = new ArrayList<>();
  private final Histogram latencies = new Histogram(3);

  private BusyConnections() throws IOException {}

  /** The number of connections, and the messages per second that they send together. */
  record Load(int connections, int perSecond, Duration warmUp, Duration measured) {}

  /** Returns the latencies in nanoseconds. */
  static Histogram latencies(Contender contender, Running broker, Load load) throws IOException {
    try (BusyConnections all = new BusyConnections()) {
      for (int i = 0; i < load.connections; i++) {
        all.connect(contender, broker.port, i);
      }
      all.exchange(load.warmUp, load.perSecond);
      all.latencies.reset();
      all.exchange(load.measured, load.perSecond);
      return all.latencies;
    }
  }

  private void connect(Contender contender, int port, int number) throws IOException {
    SocketChannel channel =
        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    BusyConnection connection = new BusyConnection(channel, number);
    connections.add(connection);
    connection.subscribe(contender);
    channel.configureBlocking(false);
    channel.register(selector, SelectionKey.OP_READ, connection);
  }

  /** Publishes for the given time, and waits for the last message to come back. */
  private void exchange(Duration time, int perSecond) throws IOException {
    long gap = TimeUnit.SECONDS.toNanos(1) / perSecond;
    long total = time.toNanos() / gap;
    long start = System.nanoTime();
    long sent = 0;
    long received = 0;
    while (received < total) {
      long now = System.nanoTime();
      long due = start + sent * gap;
      while (sent < total && due - now <= 0) {
        connections.get((int) (sent % connections.size())).publish(due);
        sent++;
        due = start + sent * gap;
      }
      int came = receive();
      received += came;
      if (came == 0) {
        LockSupport.parkNanos(sent < total ? Math.min(due - now, LOOK_NANOS) : LOOK_NANOS);
      }
      if (now - (start + total * gap) > PATIENCE_NANOS) {
        throw new IOException((total - received) + " of " + total + " messages did not come");
      }
    }
  }

  private int receive() throws IOException {
    int[] came = {0};
    try {
      selector.selectNow(key -> came[0] += ((BusyConnection) key.attachment()).receive(latencies));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return came[0];
  }

  @Override
  public void close() throws IOException {
    for (BusyConnection connection : connections) {
      connection.close();
    }
    selector.close();
  }
}
