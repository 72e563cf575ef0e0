package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of topics, groups and sessions are answered when a restart would find them. */
class RecordedChangesIT {
  private final SlowLog log = new SlowLog();
  private final RunningGateway server = RunningGateway.withLog(log);
  private final Peer peer = Peer.pushed(server.port());
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    peer.close();
    server.close();
  }

  /** Takes messages at once, and changes of topics and groups when it is told to. */
  private static final class SlowLog extends ScriptedLog {
    private final Queue<AppendListener> held = new ConcurrentLinkedQueue<>();
    private volatile boolean holds;

    void hold() {
      holds = true;
    }

    void store() {
      holds = false;
      for (AppendListener next = held.poll(); next != null; next = held.poll()) {
        next.appended(Durability.LOG);
      }
    }

    void refuse(BlipException reason) {
      for (AppendListener next = held.poll(); next != null; next = held.poll()) {
        next.failed(reason);
      }
    }

    @Override
    void published(AppendListener listener) {
      listener.appended(Durability.LOG);
    }

    @Override
    void changed(AppendListener listener) {
      if (holds) {
        held.add(listener);
      } else {
        listener.appended(Durability.LOG);
      }
    }
  }

  private void thereAreATopicAndAGroup() {
    server.broker().admin().create("t", TopicOptions.defaults());
    server
        .broker()
        .unsubscribe(server.broker().subscribe("t", SubscribeOptions.group("g"), () -> {}));
  }

  private <T extends ServerFrame> T answeredWhenRecorded(ClientFrame frame, Class<T> answer) {
    log.hold();
    // Twice: what was known at once would be written between the two.
    peer.send(7, frame).expectSilence().expectSilence();
    log.store();
    return peer.expect(7, answer);
  }

  @Test
  void nativeChangesAreAnsweredWhenTheJournalHasThem() {
    thereAreATopicAndAGroup();
    TopicOptions options = TopicOptions.defaults().withCapacity(7);
    answeredWhenRecorded(new ClientFrame.TopicCreate("new", options), ServerFrame.Ok.class);
    answeredWhenRecorded(new ClientFrame.TopicAlter("t", options), ServerFrame.Ok.class);
    answeredWhenRecorded(new ClientFrame.SubscriptionDelete("t", "g"), ServerFrame.Ok.class);
    answeredWhenRecorded(new ClientFrame.TopicDelete("t"), ServerFrame.Ok.class);
  }

  @Test
  void aNewGroupIsAnsweredAndServedWhenTheJournalHasIt() {
    for (String pattern : new String[] {"t", "none/#"}) {
      var subscribe = new ClientFrame.Subscribe(pattern, SubscribeOptions.group("g"), 10, 0);
      answeredWhenRecorded(subscribe, ServerFrame.Subscribed.class);
    }
    Push.publish(peer, 0, "t", Message.of("a"));
    assertThat(Push.deliveries(peer, 1)).containsExactly("1:t/0:0:1:a");
  }

  @Test
  void aNewGroupThatTheJournalRefusesIsRefused() {
    log.hold();
    peer.send(7, new ClientFrame.Subscribe("t", SubscribeOptions.group("g"), 10, 0));
    peer.expectSilence();
    log.refuse(new BlipException.StorageFull("the disk is full; make room"));
    peer.expectNack(7, 507, "the disk is full; make room");
    peer.send(8, new ClientFrame.Credit(1, 1, 0));
    assertThat(peer.expect(8, ServerFrame.Nack.class).code()).isEqualTo(410);
  }

  @Test
  void onAFullDiskDeletionsAreAnsweredAllTheSame() {
    thereAreATopicAndAGroup();
    log.hold();
    peer.send(7, new ClientFrame.SubscriptionDelete("t", "g")).expectSilence();
    log.refuse(new BlipException.StorageFull("the disk is full; make room"));
    peer.expect(7, ServerFrame.Ok.class);
    peer.send(8, new ClientFrame.TopicDelete("t")).expect(8, ServerFrame.Ok.class);
  }

  @ParameterizedTest
  @CsvSource({
    "PUT, /api/v1/topics/new, 200",
    "PATCH, /api/v1/topics/t, 200",
    "DELETE, /api/v1/topics/t, 204",
    "PUT, /api/v1/topics/t/groups/new, 204",
    "PUT, /api/v1/topics/none%2F%23/groups/new, 204",
    "DELETE, /api/v1/topics/t/groups/g, 204",
    "POST, /api/v1/topics/t/groups/g/pause, 204",
    "POST, /api/v1/topics/t/purge, 200",
    "POST, /api/v1/topics/t/receive?group=new&wait=0ms, 200"
  })
  void httpChangesAreAnsweredWhenTheJournalHasThem(String method, String path, int status) {
    thereAreATopicAndAGroup();
    log.hold();
    String body = method.equals("PATCH") ? "{\"capacity\":7}" : "";
    CompletableFuture<HttpPeer.Answer> answer = http.later(method, path, body);
    Awaitility.await().until(() -> !log.held.isEmpty());
    http.get("/api/v1/stats").expect(200);
    http.get("/api/v1/stats").expect(200);
    assertThat(answer).isNotDone();
    log.store();
    answer.join().expect(status);
  }

  @ParameterizedTest(name = "ended by its client before: {0}")
  @ValueSource(booleans = {false, true})
  void aNewMqttSessionBeginsWhenTheJournalHasTheEndOfTheOneBefore(boolean ended) {
    String lasts = "1100000064";
    MqttPeer before = MqttPeer.five(server.port(), "id", false, lasts).subscribe("old", "01");
    log.hold();
    if (ended) {
      before.raw("e007 0005 1100000000").closed();
      Awaitility.await().until(() -> server.broker().filters("id").isEmpty());
    }
    MqttPeer after = MqttPeer.silent(server.port());
    String subscribe = "8209 0001 00" + MqttPeer.text("new") + "00";
    String publish = "3209" + MqttPeer.text("new") + "0002 00" + "78";
    String connect = MqttPeer.connect("id", 2, "");
    after.raw("10%02x%s%s%s".formatted(connect.length() / 2, connect, subscribe, publish));
    CompletableFuture<MqttPeer.Packet> acknowledged = CompletableFuture.supplyAsync(after::next);
    Awaitility.await().until(() -> server.broker().filters("id").isEmpty());
    // Others are not kept waiting.
    MqttPeer.five(server.port(), "other").nothing().disconnect();
    MqttPeer.five(server.port(), "other").nothing().disconnect();
    assertThat(acknowledged).isNotDone();
    log.store();
    assertThat(acknowledged.join().body()).startsWith("0000");
    // SUBACK, PUBACK and the message: nothing of what came behind CONNECT is lost.
    assertThat(Stream.generate(after::next).limit(3).map(MqttPeer.Packet::first))
        .containsExactlyInAnyOrder(0x90, 0x40, 0x30);
    after.nothing();
  }
}
