package io.blipmq.gateway;

import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When a leader closes the connections that n2 relays. The first silent check starts the count. */
final class SilentRelaysIT {
  private final RunningNode leader = new RunningNode("n1").lead();
  private final RunningNode follower = new RunningNode("n2").follow(leader);
  private final MqttPeer idle = MqttPeer.five(follower.port(), "idle");
  private final MqttPeer other = MqttPeer.five(follower.port(), "other");

  SilentRelaysIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    idle.close();
    other.close();
    follower.close();
    leader.close();
  }

  private void silentFor(int checks) {
    leader.checked(checks, Set.of("n3"), Set.of("n2"));
  }

  @Test
  void closesOnlyTheConnectionsOfTheSilentNode() throws IOException {
    try (RunningNode third = new RunningNode("n3").follow(leader);
        MqttPeer relayed = MqttPeer.five(third.port(), "relayed");
        MqttPeer direct = MqttPeer.five(leader.port(), "direct")) {
      silentFor(11);
      idle.closed();
      other.closed();
      relayed.nothing();
      direct.nothing();
    }
  }

  @Test
  void anAnswerOrAnyRelayedByteRestartsTheCount() {
    silentFor(10);
    leader.checked(1, Set.of("n2", "n3"), Set.of());
    silentFor(10);
    other.nothing();
    silentFor(10);
    idle.nothing().nothing();
  }

  @Test
  void aLeaderThatHearsNobodyBlamesNobody() {
    leader.checked(60, Set.of(), Set.of("n2", "n3"));
    silentFor(10);
    idle.nothing().nothing();
  }

  @Test
  void neitherAClosedConnectionNorTheRemovalOfTheNodeRestartsTheCount() {
    silentFor(5);
    MqttPeer.five(leader.port(), "other").disconnect();
    leader.checked(6, Set.of("n3"), Set.of());
    idle.closed();
  }
}
