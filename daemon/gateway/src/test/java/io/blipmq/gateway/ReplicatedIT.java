package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.wire.PublishHeader;
import io.blipmq.wire.ServerFrame;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What confirmations say whose log is that of a cluster, and what a single broker says to that. */
final class ReplicatedIT {
  private static final PublishHeader REPLICATED =
      new PublishHeader(false, Durability.REPLICATED, 0, 0, 0, true, Routing.byKey());

  private static final class ClusterLog extends ScriptedLog {
    @Override
    void published(AppendListener listener) {
      listener.appended(Durability.REPLICATED);
    }

    @Override
    public Durability durability() {
      return Durability.REPLICATED;
    }
  }

  @Test
  void confirmationsSayThatAMajorityHasIt() throws Exception {
    try (RunningGateway server = RunningGateway.withLog(new ClusterLog());
        Peer peer = Peer.pushed(server.port());
        HttpPeer http = new HttpPeer(server.port())) {
      Push.publish(peer, 2, "t", Message.of("x"));
      Push.publish(peer, 3, REPLICATED, "t", List.of(Message.of("y")));
      for (int id = 2; id <= 3; id++) {
        assertThat(Push.confirm(peer, id))
            .singleElement()
            .matches(run -> run.durability() == Durability.REPLICATED);
      }
      for (String wanted : List.of("memory", "replicated")) {
        HttpPeer.Answer answer =
            http.post("/api/v1/topics/t/messages", "x", "Blipmq-Durability", wanted);
        assertThat(answer.expect(200).body()).contains("\"durability\":\"replicated\"");
      }
    }
  }

  @Test
  void aSingleBrokerRefusesWhatItCannotGive() throws Exception {
    try (RunningGateway server = RunningGateway.withLog(new KeptLog());
        Peer peer = Peer.pushed(server.port());
        HttpPeer http = new HttpPeer(server.port())) {
      Push.publish(peer, 2, REPLICATED, "t", List.of(Message.of("x")));
      assertThat(peer.expect(2, ServerFrame.Nack.class).text()).contains("at most SYNCED");
      http.post("/api/v1/topics/t/messages", "x", "Blipmq-Durability", "replicated")
          .problem(400, 400);
    }
  }
}
