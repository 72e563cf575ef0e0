package io.blipmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.cli.messages.PublishReport;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** {@code pub --lines --keep-going} against a real broker. */
final class KeepGoingIT {
  @AutoClose private final ServedBroker served = new ServedBroker();

  @Test
  void outlastsOutagesThatAreLongerThanItsTimeouts() throws IOException {
    Pipe pipe = Pipe.open();
    Run run = served.run();
    run.in = Channels.newInputStream(pipe.source());
    served.stopListening();
    CompletableFuture<Integer> exit =
        run.start("pub log --lines - --keep-going --timeout 1ms --connect-timeout 50ms".split(" "));

    pipe.sink().write(ByteBuffer.wrap("before the start\n".getBytes(UTF_8)));
    await().until(() -> run.errText().contains("; still trying\n"));
    served.listenAgain();
    await().until(() -> stored().size() == 1);
    served.stopListening();
    await().until(() -> run.errText().contains("; trying again\n"));
    pipe.sink().write(ByteBuffer.wrap("in the outage\n".getBytes(UTF_8)));
    pipe.sink().close();
    served.listenAgain();

    assertThat(exit.join()).as(run.errText()).isZero();
    assertThat(stored()).containsExactly("before the start", "in the outage");
  }

  @Test
  void skipsAndNamesLinesThatAreTooLargeForTheBrokerOrForAFrame() {
    String large = "x".repeat(PublishReport.MAX_MESSAGE_BYTES);
    Run run = served.run().input("one\n" + large + "\ntwo\n" + large + "xx\nthree");

    assertThat(run.exit("pub", "log", "--lines", "-", "--keep-going")).isEqualTo(ExitCode.FAILED);

    assertThat(stored()).containsExactly("one", "two", "three");
    assertThat(run.errText())
        .contains("skipped line 2: message of 16773120 bytes is too large")
        .contains("skipped line 4: longer than 16773120 bytes\n")
        .endsWith("blipmq: 3 lines confirmed, 2 skipped, 0 unconfirmed\n");
  }

  private List<String> stored() {
    Run sub = served.run();
    sub.exit("sub", "log", "--from", "earliest", "--count", "3", "--wait", "500ms");
    return sub.outText().lines().toList();
  }
}
