package io.blipmq.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.cli.Run;
import io.blipmq.cli.ServedBroker;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The list of groups, from a real broker. */
final class GroupsCommandIT {
  @AutoClose private final ServedBroker served = new ServedBroker();
  @AutoClose private final BlipMQ broker = served.connect();

  private String groups() {
    Run run = served.run();
    assertThat(run.exit("groups")).isZero();
    return run.outText();
  }

  @Test
  void notesDeadLettersUntilTheyAreDiscarded() throws InterruptedException {
    try (Consumer mailer = broker.topic("mail").subscribe("mailer")) {
      broker.topic("mail").publish("hello");
      mailer.reject(mailer.receive(Duration.ofSeconds(30)).orElseThrow(), "no such address");
    }
    broker.admin().pause("mail", "mailer");
    await().untilAsserted(() -> assertThat(groups()).endsWith(" paused, 1 dead letter\n"));

    assertThat(served.run().exit("dead-letters", "discard", "mail", "--group", "mailer")).isZero();

    assertThat(groups()).endsWith(" paused\n");
  }
}
