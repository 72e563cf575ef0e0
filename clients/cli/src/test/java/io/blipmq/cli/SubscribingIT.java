package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.cli.shell.ExitCode;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** {@code sub} against a real broker: current values, order, and lost connections. */
final class SubscribingIT {
  @AutoClose private final ServedBroker served = new ServedBroker();
  private final BlipMQ broker = served.direct();
  private final Run sub = served.run();

  @Test
  void printsCurrentValuesAndThenChanges() {
    run("pub", "flags/a", "old", "--retain");
    run("pub", "flags/a", "on", "--retain");
    run("pub", "flags/a", "not retained");
    run("pub", "flags/b", "on", "--retain");
    run("pub", "flags/b", "", "--retain");

    CompletableFuture<Integer> exit =
        sub.start("sub", "flags/#", "--retained", "--format", "topic", "--count", "2");
    await().until(() -> !sub.outText().isEmpty());
    run("pub", "flags/a", "off", "--retain");

    assertThat(exit.join()).isZero();
    assertThat(sub.outText()).isEqualTo("flags/a: on\nflags/a: off\n");
  }

  @Test
  void aGroupOnAPatternCanKeepTheOrderOfPublication() throws InterruptedException {
    var expected = new StringBuilder();
    for (int i = 0; i < 60; i++) {
      broker.publish("events/" + i % 3, Integer.toString(i));
      expected.append(i).append('\n');
    }

    assertThat(sub.exit("sub", "events/#", "--group", "g", "--publication-order", "-n", "60"))
        .isZero();

    assertThat(sub.outText()).isEqualTo(expected.toString());
  }

  @Test
  void getsWhatWasPublishedWhileItWasDisconnected() throws InterruptedException {
    CompletableFuture<Integer> exit = subscribeAndDisconnect(2);
    broker.publish("news/a", "one");
    broker.publish("news/b", "two");
    served.listenAgain();

    assertThat(exit.join()).isZero();
    assertThat(sub.outText()).isEqualTo("one\ntwo\n");
    assertThat(sub.errText()).doesNotContain("missed");
  }

  @Test
  void warnsOfMessagesThatAreGoneWhenItReturns() throws InterruptedException {
    CompletableFuture<Integer> exit = subscribeAndDisconnect(1);
    broker.publish("news/a", "gone");
    broker.admin().purge("news/a");
    broker.publish("news/a", "kept");
    served.listenAgain();

    assertThat(exit.join()).isEqualTo(ExitCode.FAILED);
    assertThat(sub.outText()).isEqualTo("kept\n");
    assertThat(sub.errText()).containsOnlyOnce("\nblipmq: messages were missed: ");
  }

  @Test
  void saysWhyItEndsWhenItsGroupIsDeletedWithTheTopic() throws InterruptedException {
    broker.publish("orders", "one");
    CompletableFuture<Integer> exit = sub.start("sub", "orders", "--group", "g");
    await().until(() -> !sub.outText().isEmpty());

    run("topics", "delete", "orders");

    assertThat(exit.join()).isEqualTo(1);
    assertThat(sub.errText()).startsWith("blipmq: ").contains("orders", "deleted");
  }

  private CompletableFuture<Integer> subscribeAndDisconnect(int count) {
    CompletableFuture<Integer> exit =
        sub.start("sub", "news/#", "-v", "--wait", "30s", "--count", Integer.toString(count));
    await().until(() -> sub.errText().contains("connected to"));
    served.stopListening();
    await().until(() -> sub.errText().contains("trying again"));
    return exit;
  }

  private void run(String... arguments) {
    Run run = served.run();
    assertThat(run.exit(arguments)).as(run.errText()).isZero();
  }
}
