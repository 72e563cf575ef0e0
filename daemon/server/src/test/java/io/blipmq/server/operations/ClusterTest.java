package io.blipmq.server.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.Change;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.NodeStats;
import io.blipmq.cluster.Standing;
import io.blipmq.journal.SyncLatency;
import io.blipmq.server.metrics.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClusterTest {
  @Test
  void waitsForTheFirstAnswerOfANodeThatWasJustAdded() {
    assertThat(new Joining(3).hearsFrom("n2", Duration.ofHours(1))).isTrue();
    assertThat(new Joining(3).hearsFrom("", Duration.ofHours(1))).isTrue();
  }

  @Test
  void givesUpOnANodeThatStaysSilent() {
    assertThat(new Joining(Integer.MAX_VALUE).hearsFrom("n2", Duration.ofMillis(1))).isFalse();
    assertThat(new Joining(Integer.MAX_VALUE).hearsFrom("", Duration.ofMillis(1))).isFalse();
  }

  /** The leader n1, to which n2 is silent in the first views. */
  private static final class Joining implements Cluster {
    private int silentViews;

    Joining(int silentViews) {
      this.silentViews = silentViews;
    }

    @Override
    public ClusterView view() {
      Map<String, NodeStats.OtherNode> answers =
          silentViews-- > 0
              ? Map.of()
              : Map.of("n2", new NodeStats.OtherNode(0, Duration.ZERO, 0, true));
      Standing standing =
          Standing.outside(List.of(new Member("n1", "a:1"), new Member("n2", "b:1")));
      var commits = new SyncLatency(new long[0], new long[0], 0, 0);
      var stats = new NodeStats(0, 0, 0, commits, 0, 0, answers, true, Optional.empty());
      return new ClusterView("n1", standing, Optional.empty(), stats);
    }

    @Override
    public CompletableFuture<Void> change(Change wanted) {
      throw new UnsupportedOperationException();
    }
  }
}
