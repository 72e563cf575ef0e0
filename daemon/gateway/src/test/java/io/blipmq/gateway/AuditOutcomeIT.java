package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.gateway.connection.Audit;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The audit of the native protocol says what became of a change. */
final class AuditOutcomeIT {
  @Test
  void recordsAsDoneNeitherWhatFailedNorWhatChangedNothing() {
    AtomicBoolean full = new AtomicBoolean();
    ScriptedLog log =
        new ScriptedLog() {
          @Override
          void changed(AppendListener listener) {
            if (full.get()) {
              listener.failed(new BlipException.StorageFull("no room"));
            } else {
              super.changed(listener);
            }
          }
        };
    try (RunningGateway server = RunningGateway.withLog(log);
        Peer auditor = Peer.pushed(server.port());
        Peer peer = Peer.pushed(server.port())) {
      server.broker().ownTopic(Audit.TOPIC);
      Push.subscribe(auditor, Audit.TOPIC, SubscribeOptions.unnamed(), 10);

      peer.send(1, new ClientFrame.TopicCreate("a", TopicOptions.defaults()))
          .expect(1, ServerFrame.Ok.class);
      assertThat(Push.deliveries(auditor, 1).getFirst())
          .contains("topic.created", "\"outcome\":\"done\"");

      peer.send(2, new ClientFrame.DelayedCancel("a", "none")).expect(2, ServerFrame.Ok.class);
      full.set(true);
      peer.send(3, new ClientFrame.TopicCreate("b", TopicOptions.defaults()))
          .expect(3, ServerFrame.Nack.class);

      // A journal that refused the change refused its event too; the log has that one.
      full.set(false);
      server.advance(Duration.ofSeconds(2));
      peer.send(4, new ClientFrame.TopicDelete("a")).expect(4, ServerFrame.Ok.class);
      assertThat(Push.deliveries(auditor, 1).getFirst()).contains("topic.deleted");
    }
  }
}
