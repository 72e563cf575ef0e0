package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks a follower as a Sentinel. SentinelClientsSystemTest runs real clients against it. */
final class SentinelIT {
  private static final Map<String, String> NODES = Map.of("n1", "one:7878", "n2", "[::2]:7878");

  private volatile Optional<String> leader = Optional.of("one:7878");
  private volatile Optional<String> leaderNode = Optional.empty();

  private NodeGateway follower(boolean relay) throws IOException {
    var cluster =
        new NodeGateway.Cluster(
            "n3",
            () -> leader,
            () -> leaderNode,
            Duration.ofMinutes(1),
            Optional.empty(),
            () -> NODES,
            Optional.empty(),
            () -> false);
    return NodeGateway.open(
        GatewayConfig.on(RunningNode.ANY).withEventLoops(1).withRelay(relay),
        Authenticator.OPEN,
        List.of(),
        cluster);
  }

  private static RedisPeer connect(NodeGateway node) {
    return new RedisPeer(node.addresses().getFirst().getPort());
  }

  @Test
  void listsTheOtherNodesAsSentinels() throws IOException {
    try (NodeGateway node = follower(false);
        RedisPeer redis = connect(node)) {
      assertThat(redis.call("SENTINEL SENTINELS any"))
          .contains(
              "[name, n1, flags, sentinel, ip, one, port, 7878",
              "[name, n2, flags, sentinel, ip, ::2, port, 7878");
      assertThat(redis.call("SENTINEL MASTERS"))
          .contains("name, mymaster", "num-other-sentinels, 2");
    }
  }

  @Test
  void announcesANewLeaderOnTheChannelsOfGoRedis() throws IOException {
    try (NodeGateway node = follower(false);
        RedisPeer redis = connect(node)) {
      redis.is("SUBSCRIBE +switch-master +replica-reconf-done", "[subscribe, +switch-master, :1]");
      redis.expect("[subscribe, +replica-reconf-done, :2]");
      leader = Optional.of("two:1");
      redis.expect("[message, +switch-master, mymaster one 7878 two 1]");
    }
  }

  @Test
  void aFollowerThatDoesNotRelayAnnouncesEachNewLeader() throws IOException {
    try (NodeGateway node = follower(false);
        RedisPeer redis = connect(node)) {
      redis.is("SUBSCRIBE +switch-master", "[subscribe, +switch-master, :1]");
      leader = Optional.of("two:1");
      redis.expect("[message, +switch-master, mymaster one 7878 two 1]");
      leader = Optional.of("one:7878");
      redis.expect("[message, +switch-master, mymaster two 1 one 7878]");
    }
  }

  @Test
  void whenTheLeaderDiesOnlyLettuceStaysUntilTheElectionIsOver() throws IOException {
    try (RunningNode first = new RunningNode("n1").lead();
        NodeGateway node = follower(true);
        RedisPeer listener = connect(node);
        RedisPeer other = connect(node)) {
      leaderNode = Optional.of("127.0.0.1:" + first.nodePort());
      listener.call("SUBSCRIBE failover-end");
      other.call("SUBSCRIBE +switch-master");

      first.abort();
      other.closed();
      await().until(() -> node.relayedConnections() == 0);
      leader = Optional.of("two:1");

      listener.expect("[message, failover-end, master mymaster]").closed();
    }
  }

  @Test
  void aRelayedListenerHearsOfTheNewLeaderBeforeItIsClosed() throws IOException {
    try (RunningNode first = new RunningNode("n1").lead();
        NodeGateway node = follower(true);
        RedisPeer jedis = connect(node);
        RedisPeer nodeRedis = connect(node);
        RedisPeer lettuce = connect(node);
        RedisPeer application = connect(node)) {
      leaderNode = Optional.of("127.0.0.1:" + first.nodePort());
      jedis.call("SENTINEL GET-MASTER-ADDR-BY-NAME queue");
      jedis.call("SUBSCRIBE +switch-master");
      nodeRedis.call("HELLO 3");
      nodeRedis.call("PSUBSCRIBE [-+]odown");
      lettuce.call("PSUBSCRIBE *");
      application.call("PSUBSCRIBE +*");

      leader = Optional.of("two:1");
      leaderNode = Optional.of("127.0.0.1:1");

      jedis.expect("[message, +switch-master, queue one 7878 two 1]").closed();
      nodeRedis.expect(">[pmessage, [-+]odown, +odown, master mymaster one 7878]").closed();
      lettuce.expect(
          "[pmessage, *, +odown, master mymaster one 7878]",
          "[pmessage, *, +switch-master, mymaster one 7878 two 1]");
      lettuce.expect("[pmessage, *, failover-end, master mymaster]").closed();
      application.closed();
    }
  }
}
