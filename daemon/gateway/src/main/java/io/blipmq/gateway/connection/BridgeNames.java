package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Notices bridges that share a name. Any thread.
 *
 * <p>Each running bridge announces itself at least once a minute. Two connections prove nothing,
 * because that of a restarted bridge can stay open for long. So a name counts as shared only when
 * an instance returns after another one.
 */
public final class BridgeNames implements Check {
  private static final Logger LOG = Logger.of(BridgeNames.class);
  private static final Pattern VALID = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(3);
  private static final int MAX_NAMES = 10_000;

  private final LongSupplier nanos;

  /** The last announcement of each name, oldest first. */
  private final SequencedMap<String, Announcement> latest = new LinkedHashMap<>();

  private record Announcement(String instance, String address, long nanos, @Nullable Clash clash) {
    @Nullable Clash recentClash(long now) {
      return clash != null && now - clash.nanos() < MEMORY_NANOS ? clash : null;
    }
  }

  private record Clash(String addresses, long nanos) {}

  BridgeNames(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * Notes a running bridge, and returns whether its name is shared.
   *
   * @param again whether this instance has been announced before
   */
  public synchronized boolean announce(
      String name, String instance, boolean again, String address) {
    if (!VALID.matcher(name).matches() || !VALID.matcher(instance).matches()) {
      throw new BlipException.InvalidRequest(
          "a bridge's name and instance must have 1 to 64 letters, digits, \".\", \"_\" and \"-\"");
    }
    long now = nanos.getAsLong();
    while (!latest.isEmpty()
        && (latest.size() > MAX_NAMES
            || now - latest.firstEntry().getValue().nanos() >= MEMORY_NANOS)) {
      latest.pollFirstEntry();
    }
    Announcement before = latest.get(name);
    Clash clash = before == null ? null : before.recentClash(now);
    if (again && before != null && !before.instance().equals(instance)) {
      String addresses = before.address() + " and " + address;
      if (clash == null) {
        LOG.warn("event=bridge_name_shared bridge={} reason=\"{} use this name\"", name, addresses);
      }
      clash = new Clash(addresses, now);
    }
    latest.putLast(name, new Announcement(instance, address, now, clash));
    return clash != null;
  }

  @Override
  public String name() {
    return "bridges";
  }

  @Override
  public synchronized void run(Consumer<Finding> found) {
    long now = nanos.getAsLong();
    latest.forEach((name, last) -> {
      Clash clash = last.recentClash(now);
      if (clash != null) {
        found.accept(
            new Finding(
                "bridge-name-shared",
                Severity.WARNING,
                "Several bridges to this broker are named " + name,
                "They connect from "
                    + clash.addresses()
                    + ". They split the messages of their common patterns, and skip each other's.",
                "Give each bridge its own name, or set mirror = true."));
      }
    });
  }
}
