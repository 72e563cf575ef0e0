package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import java.lang.reflect.Field;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CursorNumbersTest {
  @Test
  void numbersWrapAroundThoseInUse() throws Exception {
    Engine engine = Engine.inMemory();
    Engine.Reader reader = engine.reader("t/#", SubscribeOptions.group("g"));
    engine.publish("t/a", "a").confirmed();
    Cursors cursors = reader.consumer.subscription.cursors;
    Field last = Cursors.class.getDeclaredField("last");
    last.setAccessible(true);
    last.setInt(cursors, Integer.MAX_VALUE - 1);
    List.of("b", "c", "d").forEach(name -> engine.publish("t/" + name, name).confirmed());

    assertThat(List.of(1, Integer.MAX_VALUE, 2, 3))
        .map(cursors::byId)
        .map(Cursor::topic)
        .containsExactly("t/a", "t/b", "t/c", "t/d");
    assertThat(reader.poll()).map(reader::ack).containsExactly(0, 0, 0, 0);
  }
}
