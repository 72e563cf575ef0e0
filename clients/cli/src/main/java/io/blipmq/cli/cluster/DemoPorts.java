package io.blipmq.cli.cluster;

import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Where the nodes of {@code blipmq cluster demo} listen. Nodes are numbered from 0.
 *
 * @param first the client port of the first node; the others use the next ports
 */
record DemoPorts(int first) {
  static final int NODES = 3;
  private static final int USUAL = 7_878;
  private static final int HIGHEST = 60_000;

  /** These offsets give the usual ports: 7900 to 7902 between nodes, 9090 to 9092 for metrics. */
  private static final int TO_PEERS = 22;

  private static final int TO_METRICS = 1_212;

  /** Returns the documented ports if they are free, and otherwise the next free ones. */
  static DemoPorts free() {
    return IntStream.iterate(USUAL, first -> first < HIGHEST, first -> first + NODES)
        .mapToObj(DemoPorts::new)
        .filter(ports -> ports.inUse().isEmpty())
        .findFirst()
        .orElseThrow(() -> new CommandException(ExitCode.FAILED, "no ports are free"));
  }

  /**
   * Returns the client and peer ports that are taken. A node can start without its metrics port.
   */
  List<Integer> inUse() {
    return IntStream.range(0, NODES)
        .flatMap(node -> IntStream.of(clients(node), peers(node)))
        .filter(port -> !isFree(port))
        .sorted()
        .boxed()
        .toList();
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  int clients(int node) {
    return first + node;
  }

  /** Returns the port on which the other nodes reach this node. */
  int peers(int node) {
    return first + TO_PEERS + node;
  }

  int metrics(int node) {
    return first + TO_METRICS + node;
  }
}
