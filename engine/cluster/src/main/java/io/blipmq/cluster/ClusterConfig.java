package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How a node takes part.
 *
 * @param node this node's name, one of {@code members}
 * @param members who founds the cluster; later changes are in its log
 * @param advertise where clients reach this node, host:port; empty if that is not known
 * @param folder where it keeps the entries on which the nodes agree
 * @param electionTimeout how long it waits for a leader's sign of life, at least; at most twice
 *     that
 * @param catchUpBytes how much of the entries it keeps for nodes that were away, though it needs
 *     them no more; who was away for longer copies the journal
 * @param minFreeBytes with less space on the disk it takes no messages any more
 * @param tls how nodes know each other; empty if they speak in clear
 */
public record ClusterConfig(
    String node,
    List<Member> members,
    String advertise,
    Path folder,
    Duration electionTimeout,
    long catchUpBytes,
    long minFreeBytes,
    Optional<Tls> tls) {
  /**
   * A file of that name in the folder says that this node had data and lost them. It joins the
   * others, however long it waits for them, and deletes the file then.
   */
  public static final String LOST = "lost";

  /**
   * PEM files.
   *
   * @param certificate what this node shows, with those up to its authority
   * @param key the private key of that
   * @param authority who signs the certificates of all nodes
   */
  public record Tls(Path certificate, Path key, Path authority) {}

  /** With a copy of the members. */
  public ClusterConfig {
    members = List.copyOf(members);
  }

  /**
   * Whether a cluster of so many nodes must not serve yet. Its founder is alone at first, and would
   * confirm what only one disk has.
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
