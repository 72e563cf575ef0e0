package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.explain.Finding;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.PublishEncoder;
import io.blipmq.wire.PublishHeader;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Native clients that disconnect while they hold a message. */
final class PushWorkersIT {
  @Test
  void aReturningConsumerIsToldThatItsGroupHadVanished() {
    try (RunningGateway server = RunningGateway.start();
        Peer worker = Peer.pushed(server.port())) {
      var again = new ClientFrame.Subscribe("jobs", SubscribeOptions.group("g"), 1, 0, true, true);
      worker.send(1, again).expect(1, ServerFrame.Nack.class);
      worker.send(2, again).expect(2, ServerFrame.Subscribed.class);
      assertThat(server.broker().findGroup("jobs", "g").orElseThrow().consumers()).hasSize(1);

      var explainer = server.broker().explainer();
      assertThat(explainer.broker().findings()).map(Finding::code).contains("group-recreated");
      assertThat(explainer.group("jobs", "g").findings())
          .map(Finding::code)
          .contains("group-recreated");
    }
  }

  @Test
  void aClientWithoutNamesReadsOneNameOfAPatternTopicAndIsRefusedSeveral() {
    try (RunningGateway server = RunningGateway.start();
        Peer boss = Peer.pushed(server.port());
        Peer one = Peer.pushed(server.port());
        Peer all = Peer.pushed(server.port())) {
      boss.send(1, new ClientFrame.TopicCreate("jobs/#", TopicOptions.defaults()))
          .expect(1, ServerFrame.Ok.class);
      int id = Push.subscribe(one, "jobs/b", SubscribeOptions.group("g"), 10);
      Push.subscribe(all, "jobs/+", SubscribeOptions.group("g"), 10);
      Push.publish(boss, 2, "jobs/a", Message.of("first"));
      Push.publish(boss, 3, "jobs/b", Message.of("second"));

      assertThat(Push.deliveries(one, 1)).containsExactly(id + ":jobs/b/0:1:1:second");
      assertThat(one.send(4, new ClientFrame.Positions(id)).expect(4, StatsReply.class).entries())
          .extracting(StatsReply.Entry::name)
          .containsExactly("jobs/b");

      assertThat(all.expect(0, ServerFrame.Closed.class).text())
          .contains("topic jobs/# stores many names", "upgrade the client");
      var again = new ClientFrame.Subscribe("jobs/+", SubscribeOptions.group("g"), 1, 0);
      all.send(5, again.withNames()).expect(5, ServerFrame.Subscribed.class);
      assertThat(Push.deliveries(all, 1)).singleElement().asString().endsWith(":0:1:first");
    }
  }

  @Test
  void aResentFrameIsADuplicateAlthoughOneOfItsNamesHasLostItsTopic() {
    try (RunningGateway server = RunningGateway.start();
        Peer boss = Peer.pushed(server.port())) {
      boss.send(1, new ClientFrame.TopicCreate("jobs/a", TopicOptions.defaults()))
          .expect(1, ServerFrame.Ok.class);
      boss.send(2, new ClientFrame.TopicCreate("jobs/#", TopicOptions.defaults()))
          .expect(2, ServerFrame.Ok.class);
      publishToTwoNames(boss, 3, false);
      assertThat(Push.confirm(boss, 3)).map(ServerFrame.Run::firstOffset).containsExactly(0L, 0L);

      boss.send(4, new ClientFrame.TopicDelete("jobs/a")).expect(4, ServerFrame.Ok.class);
      publishToTwoNames(boss, 5, false);
      assertThat(Push.confirm(boss, 5)).map(ServerFrame.Run::firstOffset).containsOnly(-1L);

      publishToTwoNames(boss, 6, true);
      assertThat(boss.expect(6, ServerFrame.Nack.class).text()).contains("atomic");
    }
  }

  private static void publishToTwoNames(Peer peer, long id, boolean atomic) {
    var header = new PublishHeader(atomic, Durability.MEMORY, 0, 7, 1, true, Routing.byKey());
    peer.send(out -> {
      int start = PublishEncoder.begin(out, id, header, "jobs/a".getBytes(StandardCharsets.UTF_8));
      PublishEncoder.append(out, Message.of("first"));
      int second = out.writerIndex();
      PublishEncoder.append(out, Message.of("second"));
      PublishEncoder.name(out, second, "jobs/b");
      PublishEncoder.end(out, start, 2);
    });
  }

  @Test
  void aClientThatReportsNoProgressIsNeverALostWorker() {
    try (RunningGateway server = RunningGateway.start();
        Peer boss = Peer.pushed(server.port())) {
      Push.publish(boss, 1, "jobs", Message.of("job"));
      Push.confirm(boss, 1);
      for (int i = 0; i < 10; i++) {
        try (Peer worker = Peer.pushed(server.port())) {
          Push.subscribe(worker, "jobs", SubscribeOptions.group("g"), 1);
          assertThat(Push.deliveries(worker, 1)).singleElement().asString().contains("job");
        }
      }
      assertThat(server.broker().hasTopic("$dlq/jobs/g")).isFalse();
    }
  }

  @Test
  void explainReportsOnlyAClientWithoutProgress() {
    try (RunningGateway server = RunningGateway.start();
        Peer worker = Peer.pushed(server.port())) {
      server.broker().subscribe("jobs", SubscribeOptions.group("g"), () -> {});
      assertThat(server.broker().explainer().group("jobs", "g").findings())
          .noneMatch(finding -> finding.code().equals("consumer-without-progress"));
      Push.subscribe(worker, "jobs", SubscribeOptions.group("g"), 1);
      var finding = server.broker().explainer().group("jobs", "g").findings().getLast();
      assertThat(finding.code()).isEqualTo("consumer-without-progress");
      assertThat(finding.title()).endsWith("has 1 consumer without progress reports");
    }
  }
}
