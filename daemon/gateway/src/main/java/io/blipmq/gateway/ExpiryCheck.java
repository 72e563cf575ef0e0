package io.blipmq.gateway;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reports TLS files that expire soon, have expired, or could not be reloaded. It looks at the
 * contents that are in use, so a renewal that could not be loaded does not end the warnings. Any
 * thread.
 */
final class ExpiryCheck implements Check {
  private static final Logger LOG = Logger.of(ExpiryCheck.class);
  private static final Duration REPEAT = Duration.ofDays(1);

  private final InstantSource clock;
  private final List<Supplier<List<CertificateExpiry>>> sources = new CopyOnWriteArrayList<>();
  private final List<Supplier<List<String>>> reloads = new CopyOnWriteArrayList<>();

  /** When each file was last named in the log. Guarded by this. */
  private final Map<CertificateExpiry, Instant> logged = new HashMap<>();

  ExpiryCheck(InstantSource clock) {
    this.clock = clock;
  }

  void watch(Supplier<List<CertificateExpiry>> source) {
    sources.add(source);
  }

  void watchReloads(Supplier<List<String>> problems) {
    reloads.add(problems);
  }

  /** Returns why changed files are not in force. Does not block. */
  List<String> reloadProblems() {
    return reloads.stream().flatMap(source -> source.get().stream()).distinct().toList();
  }

  /** Warns now, and then checks every minute until the event loop ends. */
  void start(EventLoop loop) {
    warn();
    var supervisor = new Supervisor();
    Runnable check = () -> supervisor.attempt("certificate-expiry", this::warn);
    var ignored = loop.scheduleWithFixedDelay(check, 1, 1, TimeUnit.MINUTES);
  }

  /** Returns one entry for each file and kind. Of several uses, the first to expire counts. */
  List<CertificateExpiry> all() {
    Map<String, CertificateExpiry> byFile = new TreeMap<>();
    for (Supplier<List<CertificateExpiry>> source : sources) {
      for (CertificateExpiry one : source.get()) {
        byFile.merge(
            one.kind() + " " + one.file(), one, (a, b) -> a.expires().isAfter(b.expires()) ? b : a);
      }
    }
    return List.copyOf(byFile.values());
  }

  /** Logs each file that is due once a day, and again when it expires. Returns those it logged. */
  synchronized List<CertificateExpiry> warn() {
    Instant now = clock.instant();
    List<CertificateExpiry> due = all().stream().filter(one -> one.isDue(now)).toList();
    logged.keySet().retainAll(due);
    List<CertificateExpiry> named = new ArrayList<>();
    for (CertificateExpiry one : due) {
      Instant last = logged.get(one);
      if (last == null || !now.isBefore(last.plus(REPEAT)) || one.isOver(last) != one.isOver(now)) {
        logged.put(one, now);
        named.add(one);
        LOG.warn(
            "event=certificate_expiry kind={} reason=\"{}\"",
            one.kind().label(),
            one.describe(now));
      }
    }
    return named;
  }

  @Override
  public String name() {
    return "certificates";
  }

  @Override
  public void run(Consumer<Finding> found) {
    Instant now = clock.instant();
    all().stream().filter(one -> one.isDue(now)).map(one -> finding(one, now)).forEach(found);
    for (String problem : reloadProblems()) {
      found.accept(
          new Finding(
              "tls-reload-failed",
              Severity.WARNING,
              "A changed TLS file is not in force",
              problem + ".",
              "Fix the file before the next start. The broker reads it again by itself."));
    }
  }

  private static Finding finding(CertificateExpiry one, Instant now) {
    if (one.kind() == CertificateExpiry.Kind.REVOCATION_LIST) {
      return new Finding(
          "revocation-list-outdated",
          Severity.WARNING,
          "A revocation list is past its date",
          one.describe(now) + " It stays in force, but may lack later revocations.",
          "Replace the file with the authority's current list.");
    }
    String remedy = "Renew it and replace the file. The broker needs no restart.";
    return one.isOver(now)
        ? new Finding(
            "certificate-expired",
            Severity.WARNING,
            "A certificate has expired",
            one.describe(now),
            remedy)
        : new Finding(
            "certificate-expiring",
            Severity.WARNING,
            "A certificate expires soon",
            one.describe(now),
            remedy);
  }
}
