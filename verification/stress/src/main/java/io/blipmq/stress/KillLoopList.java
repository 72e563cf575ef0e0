package io.blipmq.stress;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.util.BitSet;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * A Redis client that pushes numbers to a list and works them off with the reliable pattern. Each
 * confirmed push must come out, and none again once its LREM has been confirmed.
 */
final class KillLoopList {
  private static final int PIPELINE = 8;

  private final IntSupplier port;
  private final BitSet confirmed = new BitSet();
  private final BitSet received = new BitSet();
  private final BitSet removed = new BitSet();
  private int next;
  private Optional<Thread> worker = Optional.empty();
  private volatile Optional<Throwable> failure = Optional.empty();

  KillLoopList(IntSupplier port) {
    this.port = port;
  }

  /** Works until the broker dies. */
  void join() {
    worker =
        Optional.of(
            Thread.ofPlatform()
                .daemon()
                .uncaughtExceptionHandler((thread, e) -> failure = Optional.of(e))
                .start(this::work));
  }

  private void work() {
    try (Connection redis = new Connection(port.getAsInt())) {
      while (true) {
        push(redis);
        // One less than it has pushed, so that every kill finds a backlog.
        for (int i = 1; i < PIPELINE; i++) {
          take(redis);
        }
      }
    } catch (IOException e) {
      // The broker has been killed.
    }
  }

  private void push(Connection redis) throws IOException {
    int first = next;
    next += PIPELINE;
    for (int number = first; number < next; number++) {
      redis.send("LPUSH", "redis-jobs", Integer.toString(number));
    }
    for (int number = first; number < next; number++) {
      confirmed.set(number, redis.reply().startsWith(":"));
    }
  }

  /** Returns whether the list had a value. */
  private boolean take(Connection redis) throws IOException {
    String value = redis.send("RPOPLPUSH", "redis-jobs", "redis-working").reply();
    if (value.isEmpty() || value.startsWith("-")) {
      return false;
    }
    int number = Integer.parseInt(value);
    if (number >= next || removed.get(number)) {
      throw new AssertionError("the Redis list gave " + number + ", removed or never pushed");
    }
    received.set(number);
    removed.set(number, redis.send("LREM", "redis-working", "1", value).reply().equals(":1"));
    return true;
  }

  /** Waits for the worker, which ends with the broker. */
  void brokerDied() throws InterruptedException {
    worker.orElseThrow().join();
    failure.ifPresent(e -> {
      throw new AssertionError(e.getMessage(), e);
    });
  }

  /** Empties the list, and checks that nothing is missing. */
  void drain() {
    try (Connection redis = new Connection(port.getAsInt())) {
      boolean more = true;
      while (more) {
        more = take(redis);
      }
    } catch (IOException e) {
      throw new AssertionError("the Redis list could not be emptied", e);
    }
    BitSet lost = (BitSet) confirmed.clone();
    lost.andNot(received);
    if (!lost.isEmpty()) {
      throw new AssertionError(
          lost.cardinality() + " confirmed Redis pushes are lost, first " + lost.nextSetBit(0));
    }
  }

  String summary() {
    return confirmed.cardinality() + " Redis pushes confirmed";
  }

  private static final class Connection implements AutoCloseable {
    private final Socket socket;
    private final BufferedReader in;

    Connection(int port) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(60_000);
      in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
    }

    Connection send(String... words) throws IOException {
      StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
      for (String word : words) {
        request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
      }
      socket.getOutputStream().write(request.toString().getBytes(US_ASCII));
      return this;
    }

    /** A value, empty for null; or an integer or a full journal's error, with its type. */
    String reply() throws IOException {
      String line = line();
      if (line.startsWith("-") && !line.startsWith("-OOM")) {
        throw new AssertionError("a Redis command failed: " + line);
      }
      if (!line.startsWith("$")) {
        return line;
      }
      return line.equals("$-1") ? "" : line();
    }

    private String line() throws IOException {
      StringBuilder line = new StringBuilder();
      for (int c = in.read(); c != '\n'; c = in.read()) {
        if (c < 0) {
          throw new EOFException();
        }
        line.append((char) c);
      }
      return line.toString().strip();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
