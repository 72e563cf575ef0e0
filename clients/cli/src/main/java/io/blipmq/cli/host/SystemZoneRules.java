package io.blipmq.cli.host;

import java.io.IOException;
import java.time.zone.ZoneRules;
import java.time.zone.ZoneRulesProvider;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Supplies {@code java.time} with the system's time-zone rules. The zone names remain Java's, so
 * that a stored schedule is valid on every machine, and a zone that the system lacks keeps Java's
 * rules. Any thread may use it.
 */
public final class SystemZoneRules extends ZoneRulesProvider {
  private final ZoneFolder folder;
  private final String version;
  private final Map<String, ZoneRules> loaded = new ConcurrentHashMap<>();

  /** Called by Java, which finds this class in a system property. */
  public SystemZoneRules() throws IOException {
    this(ZoneFolder.ofSystem());
  }

  SystemZoneRules(ZoneFolder folder) throws IOException {
    this.folder = folder;
    this.version = folder.version();
  }

  @Override
  protected Set<String> provideZoneIds() {
    return JavaZones.names();
  }

  @Override
  protected ZoneRules provideRules(String name, boolean forCaching) {
    return loaded.computeIfAbsent(name, this::load);
  }

  @Override
  protected NavigableMap<String, ZoneRules> provideVersions(String name) {
    return new TreeMap<>(Map.of(version, provideRules(name, false)));
  }

  private ZoneRules load(String name) {
    try {
      return TzifDecoder.decode(folder.read(name));
    } catch (IOException missingOrDamaged) {
      return JavaZones.rules(name);
    }
  }
}
