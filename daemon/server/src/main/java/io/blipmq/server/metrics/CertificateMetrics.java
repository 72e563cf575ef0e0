package io.blipmq.server.metrics;

import io.blipmq.gateway.CertificateExpiry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/** Writes when the TLS files expire. */
final class CertificateMetrics {
  private CertificateMetrics() {}

  static void write(Exposition out, List<CertificateExpiry> files, Instant now) {
    gauge(
        out,
        "blipmq_certificate_expiry_seconds",
        "Time until a TLS file in use expires; negative afterwards.",
        files,
        one -> Duration.between(now, one.expires()));
    gauge(
        out,
        "blipmq_certificate_notice_seconds",
        "How long before that the broker begins to warn.",
        files,
        CertificateExpiry::notice);
  }

  private static void gauge(
      Exposition out,
      String name,
      String help,
      List<CertificateExpiry> files,
      Function<CertificateExpiry, Duration> value) {
    out.family(name, Exposition.Type.GAUGE, help);
    for (CertificateExpiry one : files) {
      long seconds = value.apply(one).toSeconds();
      out.sample(name, seconds, "kind", one.kind().label(), "file", one.file().toString());
    }
  }
}
