package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.GroupOptions;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code blipmq resend}: sends dead letters back. */
@Command(
    sortOptions = false,
    name = "resend",
    description = "Redelivers a group's dead letters.",
    footer = {
      "",
      "Dead letters are messages that the group gave up on. They are stored in the",
      "topic $dlq/<topic>/<group>. Each one is resent once.",
      "",
      "Examples:",
      "  blipmq sub '$dlq/orders/billing' --from earliest --wait 1s --format json",
      "  blipmq resend orders --group billing"
    })
public final class ResendCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private GroupOptions group = new GroupOptions();

  public ResendCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    long sent;
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      sent = broker.topics().resendDeadLetters(group.pattern(), group.name());
    }
    String words = Plural.of(sent, "dead letter") + " resent";
    blipmq.done(group.json().name("sent").value(sent), words + " to " + group);
    return ExitCode.OK;
  }
}
