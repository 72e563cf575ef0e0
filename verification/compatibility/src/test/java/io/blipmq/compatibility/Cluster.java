package io.blipmq.compatibility;

import io.blipmq.server.BlipServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The nodes n1, n2 and n3 in this process, with their data in folders of these names. One thread.
 */
final class Cluster implements AutoCloseable {
  private static final int SIZE = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String ADDRESSES = "addresses.txt";
  private static final int LOG_HEADER_BYTES = "RaftLog1".length();

  private final List<Session> nodes = new ArrayList<>();
  private final List<String> addresses;

  private Cluster(List<String> addresses) {
    this.addresses = addresses;
  }

  /** Starts the nodes on free ports, new or with the data in the folder, and waits for all. */
  static Cluster start(Path folder) throws Exception {
    List<Integer> ports = freePorts(2 * SIZE);
    List<String> addresses = ports.stream().limit(SIZE).map(port -> "127.0.0.1:" + port).toList();
    if (Files.exists(folder.resolve(ADDRESSES))) {
      move(folder, Files.readAllLines(folder.resolve(ADDRESSES)), addresses);
    }
    Files.write(folder.resolve(ADDRESSES), addresses);
    List<String> members =
        IntStream.range(0, SIZE).mapToObj(node -> name(node) + "=" + addresses.get(node)).toList();
    var cluster = new Cluster(addresses);
    try {
      for (int node = 0; node < SIZE; node++) {
        Map<String, String> environment =
            Map.of(
                "BLIPMQ_SERVER_PORT", String.valueOf(ports.get(SIZE + node)),
                "BLIPMQ_CLUSTER_NODE", name(node),
                "BLIPMQ_CLUSTER_NODES", String.join(",", members),
                "BLIPMQ_CLUSTER_ELECTION_TIMEOUT_MS", "2000",
                "BLIPMQ_CLUSTER_MIN_FREE_BYTES", "0");
        BlipServer server = Broker.start(folder.resolve(name(node)), environment);
        cluster.nodes.add(new Session(server, folder));
      }
      for (Session node : cluster.nodes) {
        await("a node is not ready", () -> isUp(node, "/readyz"));
        await("a node is missing", () -> metrics(node).contains("blipmq_cluster_nodes 3\n"));
      }
      return cluster;
    } catch (Exception failed) {
      cluster.close();
      throw failed;
    }
  }

  /**
   * Waits for a leader that reports no problem. Its session has the name and address of a follower
   * as variables.
   */
  Session leader() throws Exception {
    int[] index = {0};
    await("no node leads", () -> isUp(nodes.get(++index[0] % SIZE), "/leaderz"));
    Session leader = nodes.get(index[0] % SIZE);
    await("the leader hears nobody", () -> metrics(leader).contains("blipmq_cluster_lag_entries{"));
    // Nodes poll each other every second, so the last answers may be from before the election.
    await(
        "the cluster reports a problem",
        () -> !leader.run("GET /api/v1/cluster").facts().contains(".problems[] string"));
    leader.set("followerName", name((index[0] + 1) % SIZE));
    leader.set("followerAddress", addresses.get((index[0] + 1) % SIZE));
    return leader;
  }

  List<Session> nodes() {
    return nodes;
  }

  static String metrics(Session node) throws Exception {
    return node.run("monitor /metrics").text();
  }

  private static boolean isUp(Session node, String page) throws Exception {
    return node.run("monitor " + page).facts().stream().anyMatch(it -> it.startsWith("status 200"));
  }

  static void await(String failure, Callable<Boolean> condition) throws Exception {
    long start = System.nanoTime();
    while (!condition.call()) {
      if (System.nanoTime() - start > PATIENCE.toNanos()) {
        throw new IllegalStateException(failure + " after " + PATIENCE);
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  private static String name(int node) {
    return "n" + (node + 1);
  }

  /**
   * Ports of five digits, so that one address can replace another in a file. They are below those
   * that the system hands out, one of which a connection could take before its node listens.
   */
  static List<Integer> freePorts(int count) {
    return ThreadLocalRandom.current()
        .ints(10_000, 32_768)
        .distinct()
        .filter(Cluster::isFree)
        .limit(count)
        .boxed()
        .toList();
  }

  private static boolean isFree(int port) {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  /**
   * Raft's files name the ports that the nodes had, and other programs may have these by now. This
   * replaces the ports and updates the checksums; all other bytes stay as the release wrote them.
   */
  private static void move(Path folder, List<String> from, List<String> to) throws IOException {
    Pattern address = Pattern.compile(String.join("|", from));
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = String.valueOf(file.getFileName());
        if (name.startsWith("log_") || name.equals("raft-meta.conf")) {
          byte[] bytes =
              address
                  .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                  .replaceAll(old -> to.get(from.indexOf(old.group())))
                  .getBytes(StandardCharsets.ISO_8859_1);
          Files.write(file, name.startsWith("log_") ? withChecksums(bytes) : bytes);
        }
      }
    }
  }

  /** An entry of a log segment is a varint length, as many bytes, and the CRC-32C of both. */
  private static byte[] withChecksums(byte[] segment) {
    ByteBuffer log = ByteBuffer.wrap(segment).position(LOG_HEADER_BYTES);
    while (log.hasRemaining() && log.get(log.position()) != 0) {
      int start = log.position();
      int length = 0;
      for (int shift = 0, part = -1; part < 0; shift += 7) {
        part = log.get();
        length |= (part & 0x7F) << shift;
      }
      log.position(log.position() + length);
      var checksum = new CRC32C();
      checksum.update(segment, start, log.position() - start);
      log.putInt((int) checksum.getValue());
    }
    return segment;
  }

  @Override
  public void close() throws IOException {
    for (Session node : nodes) {
      node.close();
    }
  }
}
