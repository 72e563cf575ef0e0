package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.spi.Logger;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Alerts depend on the names, levels and fields of these events. */
final class DetailEventTest {
  @Test
  void theEventsKeepTheirLevelsNamesAndFields() {
    List<String> lines = new ArrayList<>();
    Logger log =
        (Logger)
            Proxy.newProxyInstance(
                Logger.class.getClassLoader(),
                new Class<?>[] {Logger.class},
                (_, level, arguments) -> lines.add(level.getName() + " " + arguments[0]));
    for (DetailEvent event : DetailEvent.values()) {
      event.write(log);
    }
    assertThat(lines)
        .map(line -> line.replaceAll("=(\"[^\"]*\"|\\{})", ""))
        .contains(
            "info event=queue_limited pattern name dropped",
            "warn event=connection_evicted peer held_bytes limit_bytes reason",
            "warn event=will_refused client topic reason",
            "debug event=protocol_error peer reason",
            "debug event=tls_failed peer reason",
            "debug event=not_permitted principal what",
            "debug event=publish_refused client reason",
            "debug event=message_refused topic reason");
  }
}
