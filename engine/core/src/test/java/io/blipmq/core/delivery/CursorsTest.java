package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Settlement;
import io.blipmq.core.Engine;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class CursorsTest {
  @Test
  void aCommitFindsItsCursorWithoutVisitingTheOthers() {
    Engine engine = Engine.journaled();
    Subscription session = engine.setReader("tool", "home/#").consumer.subscription();
    engine.publish("home/a", "21.5");
    engine.publish("home/b", "19.0");
    // A scan would now fail. With a commit for each topic, scans take quadratic time.
    Collections.fill(session.cursors.all(), null);

    Cursor found =
        session.lock.call(() -> session.cursors.of(new Settlement.Commit("home/b", 0, 1)));

    assertThat(found.topic()).isEqualTo("home/b");
  }
}
