package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.cluster.Change;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterNode;
import io.blipmq.cluster.ClusterSecret;
import io.blipmq.cluster.Member;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.NodeGateway;
import io.blipmq.gateway.NodeSecret;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.journal.Journal;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.metrics.ClusterView;
import io.blipmq.server.metrics.StatusPages;
import io.blipmq.server.operations.Cluster;
import io.blipmq.server.operations.ClusterRequests;
import io.blipmq.server.operations.FollowedKeys;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A daemon that is a node of a cluster. Each period of leadership has its own broker, which the
 * node's thread opens and closes. Any thread.
 *
 * <pre>
 *   ClusterNode ── begin ──▶ a RunningBroker, which follows until this node leads,
 *        │                         then serves the NodeGateway's clients
 *        └─ abandon, close ─▶ ends it, and clients are relayed to the leader
 * </pre>
 */
final class ClusterMember implements BlipServer.Serving, ClusterNode.Lives, Cluster {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMember.class);
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final ClusterConfig config;
  private final StatusPages pages;
  private final FollowedKeys followed;
  private final NodeGateway ports;
  private final RunningBroker.Context process;
  private volatile @Nullable ClusterNode node;

  private ClusterMember(
      ServerConfig config,
      ClusterConfig cluster,
      StatusPages pages,
      OptionalInt statusPort,
      Logins logins)
      throws StartFailedException {
    this.config = cluster;
    this.pages = pages;
    this.followed = new FollowedKeys(config.keys(), logins.users(), logins.jwts());
    this.ports = listen(config);
    RunningBroker.GatewayOpener opener =
        (same, broker, keys, more) -> ports.lead(broker, keys, more);
    this.process =
        new RunningBroker.Context(
            config, pages, statusPort, opener, logins, Optional.of(this), false);
  }

  private NodeGateway listen(ServerConfig server) throws StartFailedException {
    Optional<TlsConfig> tls =
        config
            .tls()
            .map(own ->
                new TlsConfig(
                    List.of(own.certificate()), List.of(own.key()), Optional.of(own.authority())));
    try {
      return NodeGateway.open(
          server.gateway(),
          followed.authenticator(),
          List.of(new ClusterRequests(Optional.of(this)).show(followed)),
          new NodeGateway.Cluster(
              config.node(),
              this::leaderAddress,
              this::leaderNode,
              NodeGateway.HOLD,
              tls,
              this::clientAddresses,
              secret(),
              this::isElected));
    } catch (IOException | IllegalArgumentException e) {
      throw StartFailedException.cannotOpen(server.gateway(), e);
    }
  }

  private Optional<NodeSecret> secret() throws IOException {
    ClusterSecret secret = config.secret();
    return !secret.isSet()
        ? Optional.empty()
        : Optional.of(
            NodeSecret.of(
                secret.newIdentity(),
                secret.trust(),
                secret.own().isPresent(),
                secret.isRequired()));
  }

  /**
   * Starts the node and joins the cluster.
   *
   * @param started runs once the node has started
   * @param beforeNanos when the start began
   * @throws StartFailedException if the node cannot start; nothing is left open
   */
  static ClusterMember start(
      ServerConfig config,
      StatusPages pages,
      OptionalInt statusPort,
      Logins logins,
      Runnable started,
      long beforeNanos)
      throws StartFailedException {
    ClusterConfig cluster = config.cluster().orElseThrow();
    ClusterMember member = new ClusterMember(config, cluster, pages, statusPort, logins);
    try {
      ClusterNode node = ClusterNode.start(cluster, config.journal().orElseThrow(), member);
      node.compareKeys(config.loginFingerprint());
      member.node = node;
    } catch (BlipException e) {
      member.ports.close();
      throw new StartFailedException(String.valueOf(e.getMessage()), e);
    }
    started.run();
    pages.nodeLoops(member.ports.heartbeats());
    pages.nodeCertificates(member.ports::certificates);
    pages.nodeReloads(member.ports::reloadProblems);
    pages.nodeLogins(member.ports.loginStorm());
    pages.cluster(member::view);
    StartReport.writeMember(
        config, cluster, statusPort, (System.nanoTime() - beforeNanos) / NANOS_PER_MILLI);
    return member;
  }

  // ---- serving clients

  @Override
  public int port() {
    return ports.addresses().getFirst().getPort();
  }

  @Override
  public void reloadCertificates() {
    ports.reloadCertificates();
  }

  @Override
  public void close() {
    ports.close();
    ClusterNode ended = node;
    if (ended != null) {
      ended.close();
    }
    LOG.info("event=node_stopped node={}", config.node());
  }

  // ---- leadership

  @Override
  public ClusterNode.Life begin(MessageLog log, Journal local) {
    pages.following(Optional.of(local));
    followed.begin();
    try {
      RunningBroker life =
          RunningBroker.begin(
              process, new RunningBroker.Storage(Optional.of(log), Optional.of(local)), () -> {});
      LOG.info(
          "event=leading node={} records={} messages={}",
          config.node(),
          life.recovered().records(),
          life.recovered().messages());
      return new Lead(life);
    } catch (StartFailedException e) {
      throw e.getCause() instanceof BlipException reason
          ? reason
          : new BlipException.Closed(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void read(LogRecord record) {
    followed.read(record);
  }

  @Override
  public void journalRead() {
    followed.journalRead();
  }

  @Override
  public boolean relayed(SocketChannel socket) {
    ClusterNode current = node;
    List<Member> members = current == null ? config.members() : current.standing().members();
    return ports.relayed(socket, members.stream().map(Member::host).toList());
  }

  @Override
  public void nodesChecked(Set<String> answering, Set<String> silent) {
    ports.nodesChecked(answering, silent);
  }

  /** The broker of one period of leadership. */
  private final class Lead implements ClusterNode.Life {
    private final RunningBroker life;

    Lead(RunningBroker life) {
      this.life = life;
    }

    @Override
    public void abandon() {
      LOG.warn("event=lead_lost node={} all connections are closed", config.node());
      pages.following(Optional.empty());
      life.abandon();
    }

    @Override
    public void close() {
      life.close();
      pages.following(Optional.empty());
    }
  }

  // ---- cluster state

  private Optional<String> leaderAddress() {
    ClusterNode current = node;
    return current == null ? Optional.empty() : current.leaderAddress();
  }

  private boolean isElected() {
    ClusterNode current = node;
    return current != null && current.standing().leader().equals(Optional.of(config.node()));
  }

  private Map<String, String> clientAddresses() {
    ClusterNode current = node;
    return current == null ? Map.of() : current.clientAddresses();
  }

  /** Returns the address at which the other nodes reach the leader. */
  private Optional<String> leaderNode() {
    return Optional.ofNullable(node)
        .map(ClusterNode::standing)
        .flatMap(now ->
            now.members().stream()
                .filter(member -> now.leader().equals(Optional.of(member.node())))
                .map(Member::address)
                .findFirst());
  }

  @Override
  public ClusterView view() {
    return ClusterView.of(config.node(), running());
  }

  @Override
  public CompletableFuture<Void> change(Change wanted) {
    return running().change(wanted);
  }

  private ClusterNode running() {
    ClusterNode current = node;
    if (current == null) {
      throw new BlipException.ShuttingDown("this node has not joined the cluster yet; try again");
    }
    return current;
  }
}
