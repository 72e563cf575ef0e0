package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A key gets the same answer over HTTP and over the native protocol. */
final class WatchIT {
  private static final String T = "/api/v1/topics/t";

  private final RunningGateway server =
      RunningGateway.with(
          new KeyRing()
              .with("watcher", Permissions.NONE.withWatch(true))
              .with("reader", List.of(), List.of("#"))
              .withManager("manager", List.of(), List.of()),
          config -> config);
  private final HttpPeer http = new HttpPeer(server.port());
  private final Peer peer = Peer.pushed(server.port());

  @AfterEach
  void close() {
    peer.close();
    http.close();
    server.close();
  }

  @ParameterizedTest
  @CsvSource({
    "watcher, true, false, false",
    "reader, false, true, false",
    "manager, true, false, true"
  })
  void getsTheSameAnswers(String key, boolean figures, boolean messages, boolean changes) {
    server.broker().admin().create("t", TopicOptions.defaults());
    String[] shown = {"Authorization", "Bearer " + key};
    peer.send(1, new ClientFrame.Auth(key)).expect(1, ServerFrame.Ok.class);

    for (String path : List.of("/api/v1/stats", "/api/v1/topics", T, "/api/v1/explain")) {
      http.get(path, shown).expect(figures ? 200 : 403);
    }
    for (ClientFrame.Stats.What what : ClientFrame.Stats.What.values()) {
      answers(new ClientFrame.Stats(what, "t"), figures);
    }

    http.get(T + "/messages?wait=0s", shown).expect(messages ? 200 : 403);
    answers(new ClientFrame.Subscribe("t", SubscribeOptions.unnamed(), 0, 0), messages);

    http.send("PUT", "/api/v1/topics/a", "", shown).expect(changes ? 200 : 403);
    http.send("DELETE", "/api/v1/topics/a", "", shown).expect(changes ? 204 : 403);
    answers(new ClientFrame.TopicCreate("a", TopicOptions.defaults()), changes);
    answers(new ClientFrame.TopicDelete("a"), changes);
  }

  private void answers(ClientFrame request, boolean permitted) {
    ServerFrame answer = peer.send(2, request).expect(2, ServerFrame.class);
    assertThat(answer instanceof ServerFrame.Nack nack ? nack.code() : 200)
        .as("%s", request)
        .isEqualTo(permitted ? 200 : 403);
  }

  @Test
  void listsMoreTopicsThanFitOnePage() {
    for (int i = 0; i < 2_000; i++) {
      server.broker().topic("t" + i);
    }
    peer.send(1, new ClientFrame.Auth("watcher")).expect(1, ServerFrame.Ok.class);
    peer.send(2, new ClientFrame.Stats(ClientFrame.Stats.What.TOPICS, ""));

    List<String> names = new ArrayList<>();
    StatsReply reply;
    do {
      reply = peer.expect(2, StatsReply.class);
      reply.entries().stream()
          .filter(entry -> entry.kind() == StatsReply.Kind.TOPIC)
          .forEach(entry -> names.add(entry.name()));
    } while (!reply.last());

    assertThat(names).hasSize(2_000).isSorted().doesNotHaveDuplicates();
  }
}
