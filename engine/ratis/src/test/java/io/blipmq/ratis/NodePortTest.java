package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.cluster.Applier;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.Replicator;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodePortTest {
  /** Fails the test if Ratis gets far enough to call it. */
  private static final Applier UNUSED =
      (Applier)
          Proxy.newProxyInstance(
              Applier.class.getClassLoader(),
              new Class<?>[] {Applier.class},
              (_, method, _) -> {
                throw new AssertionError(method);
              });

  @Test
  void anUnusableAddressIsReportedBeforeRatisStarts(@TempDir Path folder) throws IOException {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var self = new Member("a", "127.0.0.1:" + taken.getLocalPort());
      try (Replicator replicator =
          new RatisProvider().open(ClusterConfig.of("a", List.of(self), "", folder))) {
        assertThatThrownBy(() -> replicator.start(LogPosition.NONE, UNUSED))
            .isInstanceOf(BlipException.Disconnected.class)
            .hasMessageStartingWith("cannot listen on " + self.address() + ", this node's address")
            .hasNoCause();
      }
    }
  }
}
