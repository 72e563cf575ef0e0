package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.MemoryFixture;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.topic.PacedReads.Kind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** No kind of upkeep waits until another kind has finished. */
final class PacedReadsTest extends MemoryFixture {
  private final PacedReads paced = engine.services().reads().paced();
  private final List<String> asked = new ArrayList<>();

  private final class Named implements PacedReads.Task {
    private final String name;

    Named(String name) {
      this.name = name;
    }

    @Override
    public @Nullable PageRequest request(int maxBytes) {
      asked.add(name);
      return null;
    }

    @Override
    public void read(long from, LogPage page) {}

    @Override
    public void failed() {}
  }

  @Test
  void theKindsOfTasksTakeTurns() {
    for (int i = 1; i <= 3; i++) {
      paced.add(new Named("urgent " + i), Kind.URGENT_BACKLOG);
    }
    for (int i = 1; i <= 2; i++) {
      paced.add(new Named("scan " + i), Kind.RETENTION);
      paced.add(new Named("other " + i), Kind.OTHER_BACKLOG);
    }
    paced.round();
    assertThat(asked)
        .containsExactly(
            "urgent 1", "scan 1", "other 1", "urgent 2", "scan 2", "other 2", "urgent 3");
  }
}
