package io.blipmq.gateway.connection;

import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Counts the connections that end while they wait for their turn to log in. Any thread. */
public final class LoginStorm {
  /** Fewer clients may have left for reasons of their own. */
  private static final int MANY = 20;

  private final RecentCount handshakes;
  private final RecentCount passwords;

  LoginStorm(LongSupplier nanos) {
    handshakes = new RecentCount(nanos);
    passwords = new RecentCount(nanos);
  }

  void countHandshake() {
    handshakes.add();
  }

  void countPassword() {
    passwords.add();
  }

  /** Returns the finding if there has been a storm in the last ten minutes. */
  public Optional<Finding> finding() {
    long tls = handshakes.sum();
    long hashes = passwords.sum();
    if (tls + hashes < MANY) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            "login-storm",
            Severity.WARNING,
            "Clients give up before the broker can log them in",
            ("In the last ten minutes, %d connections ended before their turn: %d waited for a TLS"
                    + " handshake, and %d waited for a password check.")
                .formatted(tls + hashes, tls, hashes),
            "Let clients wait longer for a connection, and retry after a random delay. "
                + (tls >= hashes
                    ? "Use an EC key, or give the broker more processors."
                    : "Give devices API keys, which need no slow check.")));
  }
}
