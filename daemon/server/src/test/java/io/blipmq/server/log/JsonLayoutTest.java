package io.blipmq.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.slf4j.event.KeyValuePair;

/** The form of a log line in JSON. */
final class JsonLayoutTest {
  private static final String START = "{\"time\":\"2026-11-21T09:30:00.125Z\",\"level\":\"INFO\",";

  @Test
  void pairsAreMembersAndOtherWordsTheMessage() {
    assertThat(
            line(
                "event=refused port={} open={} peer={}:{} reason=\"{}\" tried again in {} s",
                7878,
                true,
                "host",
                1,
                "a \"b\"\nc",
                5))
        .isEqualTo(
            START
                + "\"event\":\"refused\",\"port\":7878,\"open\":true,\"peer\":\"host:1\","
                + "\"reason\":\"a \\\"b\\\"\\nc\",\"message\":\"tried again in 5 s\"}\n");
  }

  @Test
  void aSentenceIsTheMessageWhateverItsArgumentsHold() {
    assertThat(line("Opened the journal in {}: {} topics.", "/a=b c/{}", 3))
        .isEqualTo(START + "\"message\":\"Opened the journal in /a=b c/{}: 3 topics.\"}\n");
  }

  @Test
  void keyValuePairsAndExceptionsAreMembersToo() {
    LoggingEvent event = event("event=failed");
    event.addKeyValuePair(new KeyValuePair("count", 3));
    event.setThrowableProxy(
        new ch.qos.logback.classic.spi.ThrowableProxy(new IllegalStateException("why")));

    assertThat(new JsonLayout().doLayout(event))
        .startsWith(
            START
                + "\"event\":\"failed\",\"count\":3,"
                + "\"exception\":\"java.lang.IllegalStateException: why\\n\\tat ")
        .hasLineCount(1);
  }

  private static String line(String message, Object... arguments) {
    return new JsonLayout().doLayout(event(message, arguments));
  }

  private static LoggingEvent event(String message, Object... arguments) {
    LoggerContext context = new LoggerContext();
    LoggingEvent event =
        new LoggingEvent("x", context.getLogger("io.blipmq"), Level.INFO, message, null, arguments);
    event.setInstant(Instant.parse("2026-11-21T09:30:00.125Z"));
    return event;
  }
}
