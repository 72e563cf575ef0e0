package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.explain.Finding;
import io.blipmq.gateway.CertificateExpiry.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ExpiryCheckTest {
  private static final Instant ISSUED = Instant.parse("2030-01-01T00:00:00Z");

  private Instant now = ISSUED;
  private final ExpiryCheck check = new ExpiryCheck(() -> now);

  private CertificateExpiry watch(Kind kind, Duration lifetime) {
    var one = new CertificateExpiry(kind, Path.of("a.pem"), ISSUED, ISSUED.plus(lifetime));
    check.watch(() -> List.of(one));
    return one;
  }

  private List<Finding> findingsAt(Instant time) {
    now = time;
    List<Finding> found = new ArrayList<>();
    check.run(found::add);
    return found;
  }

  @ParameterizedTest
  @CsvSource({"P365D, P30D", "P90D, P15D", "P6D, P1D", "P1D, PT4H"})
  void givesNoticeByTheLifetime(Duration lifetime, Duration notice) {
    Instant end = watch(Kind.CERTIFICATE, lifetime).expires();

    assertThat(findingsAt(end.minus(notice))).isEmpty();
    assertThat(findingsAt(end.minus(notice).plusSeconds(1)))
        .extracting(Finding::code)
        .containsExactly("certificate-expiring");
    assertThat(findingsAt(end.plusSeconds(1)))
        .extracting(Finding::code)
        .containsExactly("certificate-expired");
  }

  @Test
  void logsOnceADayAndAtTheExpiry() {
    CertificateExpiry one = watch(Kind.CERTIFICATE, Duration.ofDays(365));
    List<Integer> hours = new ArrayList<>();
    for (int hour = -60; hour < 30; hour++) {
      now = one.expires().plus(Duration.ofHours(hour));
      if (!check.warn().isEmpty()) {
        hours.add(hour);
      }
    }
    assertThat(hours).containsExactly(-60, -36, -12, 1, 25);
  }

  @Test
  void namesAFileOnceThoughItHasSeveralUses() {
    watch(Kind.CERTIFICATE, Duration.ofDays(400));
    Instant end = watch(Kind.CERTIFICATE, Duration.ofDays(365)).expires();

    assertThat(findingsAt(end.minus(Duration.ofDays(3))))
        .extracting(Finding::why)
        .containsExactly("The certificate in a.pem expires in 3 days, at 2031-01-01T00:00:00Z.");
  }

  @Test
  void reportsARevocationListOnlyAfterItsDate() {
    Instant end = watch(Kind.REVOCATION_LIST, Duration.ofDays(30)).expires();

    assertThat(findingsAt(end)).isEmpty();
    assertThat(findingsAt(end.plusSeconds(1)))
        .extracting(Finding::code)
        .containsExactly("revocation-list-outdated");
  }
}
