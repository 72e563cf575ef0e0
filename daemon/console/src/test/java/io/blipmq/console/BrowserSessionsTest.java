package io.blipmq.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.auth.Authenticator;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class BrowserSessionsTest {
  @Test
  void aLoginEndsAfterTwelveHoursEvenIfItIsInUse() {
    AtomicLong nanos = new AtomicLong();
    var sessions = new BrowserSessions(Authenticator.OPEN, false, true, nanos::get);
    sessions.begin("cookie", Authenticator.OPEN.anonymous().name());

    nanos.set(Duration.ofHours(12).toNanos() - 1);
    assertThat(sessions.loggedIn("cookie")).isPresent();
    nanos.incrementAndGet();
    assertThat(sessions.loggedIn("cookie")).isEmpty();
  }
}
