package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The warnings for a cluster node that is started in a risky way. */
@Timeout(300) // each wait has a limit of its own
@Tag("slow")
final class NodeWarningsSystemTest {
  private static final String SMALL_HEAP = "event=cluster_heap_small";
  private static final String ALONE = "event=cluster_member_alone";

  @TempDir Path folder;

  @Test
  void warnsOfASmallHeapAndOfAStartWithoutTheCluster() throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 1)) {
      Daemon node = cluster.node("n1").withJvmFlag("-Xmx128m");
      cluster.start();
      assertThat(node.stop()).isZero();
      assertThat(node.output()).contains(SMALL_HEAP).doesNotContain(ALONE);
    }
    try (Daemon alone = Daemon.in(folder.resolve("n1")).start()) {
      assertThat(alone.output()).containsOnlyOnce(ALONE);
    }
  }
}
