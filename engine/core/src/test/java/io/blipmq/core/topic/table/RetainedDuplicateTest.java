package io.blipmq.core.topic.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A duplicate never changes its topic's retained value. */
final class RetainedDuplicateTest {
  @ParameterizedTest
  @ValueSource(strings = {"old", ""})
  void aCrashAtAnyRecordKeepsTheNewerValue(String text) {
    var log = new MemoryLog();
    Engine engine = Engine.on(log);
    Message first = Message.builder(text).retained().dedupId("first").build();
    engine.publish("t", first);
    engine.publish("t", Message.builder("new").retained().build());
    int before = log.records().size();
    assertThat(engine.publish("t", first).confirmation).isNotNull();

    List<LogRecord> records = log.records();
    for (int kept = before; kept <= records.size(); kept++) {
      Engine recovered = Engine.on(new MemoryLog(records.subList(0, kept)));
      assertThat(recovered.broker.retained().value("t").confirmed())
          .extracting(Message::text)
          .isEqualTo("new");
    }
  }
}
