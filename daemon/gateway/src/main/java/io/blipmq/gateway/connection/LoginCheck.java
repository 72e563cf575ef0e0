package io.blipmq.gateway.connection;

import io.blipmq.core.explain.Amounts;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.function.Consumer;

/** Reports repeated attempts with an invalid API key, and a {@link LoginStorm}. */
public record LoginCheck(GatewayStats stats) implements Check {
  /** Fewer attempts may be typing mistakes. */
  static final int MANY = 5;

  @Override
  public String name() {
    return "logins";
  }

  @Override
  public void run(Consumer<Finding> found) {
    stats.loginStorm().finding().ifPresent(found);
    long wrong = stats.wrongKeysLately();
    if (wrong >= MANY) {
      found.accept(
          new Finding(
              "wrong-api-keys",
              Severity.WARNING,
              "A client is using an invalid API key",
              Amounts.count(wrong, "connection or request")
                  + " used an invalid key in the last ten minutes.",
              "Look for clients that still use a replaced key. If there are none, someone may be"
                  + " guessing keys: restrict access to the broker to addresses that you know."));
    }
  }
}
