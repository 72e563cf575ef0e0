package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.explain.Finding;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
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
