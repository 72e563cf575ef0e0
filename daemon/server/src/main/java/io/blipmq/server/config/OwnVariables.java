package io.blipmq.server.config;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Checks the environment variables that begin with {@code BLIPMQ_} and name no key. One that is
 * meant for a table of the configuration stops the start. Any other may belong to a deployment
 * script or another program, and gets a warning.
 */
final class OwnVariables {
  /** Read by the launcher, the daemon's entry point, clients, Spring or installation scripts. */
  private static final Set<String> NOT_KEYS =
      Set.of(
          "BLIPMQ_ADDR",
          "BLIPMQ_API_KEY",
          "BLIPMQ_TOKEN_FILE",
          "BLIPMQ_WORKER_NAME",
          "BLIPMQ_CONFIG",
          "BLIPMQ_HEAP",
          "BLIPMQ_JAVA_OPTS",
          "BLIPMQ_LISTEN",
          "BLIPMQ_URL",
          "BLIPMQ_VERSION");

  /**
   * The tables whose whole prefix is reserved. This list never grows: a new table must not stop a
   * broker whose environment already has a variable such as {@code BLIPMQ_CLUSTER_NAME}.
   */
  private static final Pattern RESERVED =
      Pattern.compile(
          "BLIPMQ_(SERVER|METRICS|WAL|QUEUES|DELIVERY|AUTH|LOG|HTTP|TLS|JSONLINES|MQTT)_.*");

  /**
   * What Kubernetes sets in every container for each Service of the namespace, such as {@code
   * BLIPMQ_SERVICE_HOST=10.0.0.1}, {@code METRICS_PORT=tcp://10.0.0.1:80} and {@code
   * BLIPMQ_PORT_7878_TCP_ADDR=10.0.0.1}.
   */
  private static final Pattern SERVICE =
      Pattern.compile(
          "\\w+_(SERVICE_HOST=.*|SERVICE_PORT(_\\w+)?=\\d+"
              + "|PORT(_\\d+_(TCP|UDP|SCTP))?=(tcp|udp|sctp)://.*"
              + "|PORT_\\d+_(TCP|UDP|SCTP)_(PROTO|PORT|ADDR)=.*)");

  private OwnVariables() {}

  /** Returns whether Kubernetes set this variable to describe a Service. */
  static boolean isServiceLink(String name, String value) {
    return SERVICE.matcher(name + "=" + value).matches();
  }

  /** Reports each variable that nothing reads as a problem or a warning, in order of the names. */
  static void reportUnknown(
      Map<String, String> environment,
      Collection<String> known,
      List<String> problems,
      List<String> warnings) {
    environment.entrySet().stream()
        .filter(variable -> !variable.getValue().isEmpty())
        .filter(variable -> !isServiceLink(variable.getKey(), variable.getValue()))
        .map(Map.Entry::getKey)
        .filter(name -> name.startsWith(ConfigKey.ENVIRONMENT_PREFIX))
        .filter(name -> !known.contains(name) && !NOT_KEYS.contains(name))
        .sorted()
        .forEach(name -> (isMistake(name, known) ? problems : warnings).add(describe(name, known)));
  }

  /** Whether a name has a reserved prefix, or is one typing error away from a known variable. */
  private static boolean isMistake(String name, Collection<String> known) {
    return RESERVED.matcher(name).matches()
        || (ConfigKeys.tables().stream()
                .anyMatch(
                    table -> withoutPrefix(name).startsWith(table.toUpperCase(Locale.ROOT) + "_"))
            && known.stream().anyMatch(key -> NearestName.distance(name, key) <= 1));
  }

  private static String describe(String name, Collection<String> known) {
    List<String> names = known.stream().map(OwnVariables::withoutPrefix).toList();
    return "environment %s: no such key; %s"
        .formatted(
            Printable.of(name),
            NearestName.of(withoutPrefix(name), names)
                .map(
                    nearest -> "the closest known key is " + ConfigKey.ENVIRONMENT_PREFIX + nearest)
                .orElse("docs/configuration.md lists all keys"));
  }

  private static String withoutPrefix(String name) {
    return name.substring(ConfigKey.ENVIRONMENT_PREFIX.length());
  }
}
