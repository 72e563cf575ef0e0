package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The cluster settings of one node.
 *
 * @param node this node's name, one of {@code members}
 * @param members the founding members; later changes are in the Raft log
 * @param advertise where clients reach this node, as host:port; empty if unknown
 * @param folder the folder of the Raft log
 * @param electionTimeout the minimum wait for a heartbeat; the maximum is twice as long
 * @param catchUpBytes how much of the Raft log to keep for absent nodes; a node that needs more
 *     copies the journal
 * @param minFreeBytes the free disk space below which the node refuses messages
 * @param tls the certificates for connections between nodes; empty if there are none
 * @param secret what nodes without certificates prove to each other
 */
public record ClusterConfig(
    String node,
    List<Member> members,
    String advertise,
    Path folder,
    Duration electionTimeout,
    long catchUpBytes,
    long minFreeBytes,
    Optional<Tls> tls,
    ClusterSecret secret) {
  /**
   * The name of a marker file that says this node has lost its data. Such a node never founds a
   * cluster; it waits to join the others, and then deletes the file.
   */
  public static final String LOST = "lost";

  /**
   * The PEM files for TLS between nodes.
   *
   * @param certificate this node's certificate chain
   * @param key its private key
   * @param authority the authority that signs all nodes' certificates
   */
  public record Tls(Path certificate, Path key, Path authority) {}

  /** Copies the list of members. */
  public ClusterConfig {
    members = List.copyOf(members);
  }

  /** Creates the settings of a node without a secret. */
  // style: the components of the record
  public ClusterConfig(
      String node,
      List<Member> members,
      String advertise,
      Path folder,
      Duration electionTimeout,
      long catchUpBytes,
      long minFreeBytes,
      Optional<Tls> tls) {
    this(
        node,
        members,
        advertise,
        folder,
        electionTimeout,
        catchUpBytes,
        minFreeBytes,
        tls,
        ClusterSecret.NONE);
  }

  /** Returns whether only nodes with a certificate or the secret can use this node's port. */
  public boolean authenticatesNodes() {
    return tls.isPresent() || secret.isRequired();
  }

  /**
   * Returns whether a cluster of this size must not serve yet. A founding node that is still alone
   * would confirm messages that only one disk has.
   */
  public boolean lacksSecondNode(int nodes) {
    return nodes == 1 && members.size() > 1;
  }

  /**
   * Refuses a host name that Java cannot match with a certificate.
   *
   * @throws BlipException.InvalidRequest if the nodes speak TLS and the name has an underscore
   */
  public void checkHost(Member member) {
    if (tls.isPresent() && member.address().contains("_")) {
      throw new BlipException.InvalidRequest(
          "%s: TLS does not allow \"_\" in a host name; use an alias without it, or the IP address"
              .formatted(member.address()));
    }
  }

  /** Defaults: election timeout 400 ms, catch-up log 4 GiB, minimum free space 1 GiB. */
  public static ClusterConfig of(String node, List<Member> members, String advertise, Path folder) {
    return new ClusterConfig(
        node,
        members,
        advertise,
        folder,
        Duration.ofMillis(400),
        4L << 30,
        1L << 30,
        Optional.empty());
  }
}
