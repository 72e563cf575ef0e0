package io.blipmq.gateway.connection;

import io.blipmq.core.explain.Amounts;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.function.Consumer;

/** Whether somebody keeps coming with a wrong API key. */
public record LoginCheck(GatewayStats stats) implements Check {
  /** Anybody may mistype one. */
  static final int MANY = 5;

  @Override
  public String name() {
    return "logins";
  }

  @Override
  public void run(Consumer<Finding> found) {
    long wrong = stats.wrongKeysLately();
    if (wrong >= MANY) {
      found.accept(
          new Finding(
              "wrong-api-keys",
              Severity.WARNING,
              "Somebody uses a wrong API key",
              Amounts.count(wrong, "connection or request")
                  + " came with one in the last ten minutes.",
              "Look for clients that still have a key that was replaced. If there are none,"
                  + " somebody is guessing: let only addresses that you know reach the broker."));
    }
  }
}
