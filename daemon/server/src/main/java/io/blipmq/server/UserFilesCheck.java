package io.blipmq.server;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.blipmq.server.operations.PasswordUsers;
import java.util.Optional;
import java.util.function.Consumer;

/** Reports a password or ACL file that could not be reloaded. */
record UserFilesCheck(PasswordUsers users) implements Check {
  private static final String TITLE = "The password or ACL file is invalid, so earlier rules apply";

  @Override
  public String name() {
    return "users";
  }

  /** Returns the reason for {@code /healthz}, which anybody may read, so it quotes no file. */
  Optional<String> reason() {
    return users.problems().isEmpty()
        ? Optional.empty()
        : Optional.of(TITLE + "; see event=reload_failed in the log");
  }

  @Override
  public void run(Consumer<Finding> found) {
    users.problems().stream()
        .findFirst()
        .ifPresent(problem ->
            found.accept(
                new Finding(
                    "users-not-reloaded",
                    Severity.WARNING,
                    TITLE,
                    problem + ".",
                    "Correct the file, and send SIGHUP again. The broker cannot restart with"
                        + " it.")));
  }
}
