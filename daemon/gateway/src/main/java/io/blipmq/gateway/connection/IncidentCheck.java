package io.blipmq.gateway.connection;

import io.blipmq.core.explain.Amounts;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.function.Consumer;

/**
 * Reports disconnects, refusals and drops that keep happening for the same cause, and that new MQTT
 * sessions will soon be refused.
 */
public record IncidentCheck(GatewayStats stats) implements Check {
  /** The advice when MQTT sessions are short. */
  public static final String SESSIONS_REMEDY =
      "Set mqtt.max_session_expiry_ms to end abandoned sessions, or raise mqtt.max_sessions.";

  /** The number of incidents in ten minutes that causes a warning. */
  private static final int FEW = 5;

  /** The warning threshold for a cause that healthy installations see occasionally. */
  private static final int MANY = 20;

  @Override
  public String name() {
    return "clients";
  }

  @Override
  public void run(Consumer<Finding> found) {
    if (stats.areSessionsShort()) {
      found.accept(sessionsShort());
    }
    long aliases = stats.unknownAliasesLately();
    if (aliases >= FEW) {
      found.accept(
          new Finding(
              "mqtt-alias-unknown",
              Severity.WARNING,
              "An MQTT client keeps sending an unknown topic alias",
              "It happened "
                  + Amounts.count(aliases, "time")
                  + " in the last ten minutes. Paho's Java client resends the aliases of its"
                  + " previous connection, and is disconnected each time.",
              "Set mqtt.max_topic_aliases = 0 and restart the broker. Then restart the client;"
                  + " the log names it."));
    }
    for (Incidents.Count count : stats.incidents().counts()) {
      Cause cause = count.cause();
      boolean serious =
          cause.concern() == Cause.Concern.HIGH || count.action() == Incidents.Action.DROPPED;
      boolean reportedAsWrongKeys =
          cause == Cause.BAD_LOGIN && stats.wrongKeysLately() >= LoginCheck.MANY;
      if (cause.concern() != Cause.Concern.NONE
          && count.recent() >= (serious ? FEW : MANY)
          && !reportedAsWrongKeys) {
        found.accept(
            new Finding(
                count.action().code() + "-" + cause.code(),
                serious ? Severity.WARNING : Severity.INFO,
                subject(count.action()) + " because " + cause.because(),
                "It happened %s in the last ten minutes. For example, %s"
                    .formatted(Amounts.count(count.recent(), "time"), count.example()),
                cause.remedy()));
      }
    }
  }

  private Finding sessionsShort() {
    long sessions = stats.sessions();
    return new Finding(
        "mqtt-sessions-short",
        Severity.WARNING,
        sessions < stats.sessionLimit()
            ? "Persistent MQTT sessions are near their limit"
            : "New persistent MQTT sessions are refused",
        "The broker keeps %s of the %d allowed, including those of offline clients."
            .formatted(Amounts.count(sessions, "session"), stats.sessionLimit()),
        SESSIONS_REMEDY);
  }

  private static String subject(Incidents.Action action) {
    return switch (action) {
      case DISCONNECTED -> "Connections are closed";
      case REFUSED -> "Requests are refused";
      case DROPPED -> "Messages are dropped";
    };
  }
}
