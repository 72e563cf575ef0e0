package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerChecksTest {
  private static final InetSocketAddress LOCAL =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 7878);
  private static final InetSocketAddress PUBLIC = new InetSocketAddress(7878);

  private static List<String> codes(Check check) {
    List<Finding> found = new ArrayList<>();
    check.run(found::add);
    return found.stream().map(Finding::code).toList();
  }

  @Test
  void aBrokerWithoutKeysIsForLoopback() {
    assertThat(codes(new ListenerCheck(List.of(LOCAL), () -> false, Optional.empty()))).isEmpty();
    assertThat(codes(new ListenerCheck(List.of(PUBLIC), () -> true, Optional.empty()))).isEmpty();
    assertThat(codes(new ListenerCheck(List.of(LOCAL, PUBLIC), () -> false, Optional.empty())))
        .containsExactly("open-to-everybody");
  }

  @Test
  void missingMetricsAreToldOf() {
    assertThat(codes(new ListenerCheck(List.of(LOCAL), () -> true, Optional.of(LOCAL))))
        .containsExactly("metrics-off");
  }

  @Test
  void aDiskWithLittleSpaceIsAlmostFull(@TempDir Path folder) {
    assertThat(codes(new DiskCheck(folder, total -> 0))).isEmpty();
    assertThat(codes(new DiskCheck(folder, total -> total + 1)))
        .containsExactly("disk-almost-full");
    assertThat(codes(new DiskCheck(folder.resolve("none"), total -> total + 1))).isEmpty();
  }
}
