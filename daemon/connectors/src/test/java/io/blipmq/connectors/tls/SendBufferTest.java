package io.blipmq.connectors.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SendBufferTest {
  @Test
  void doublesAfterABurstAndEightFillsUpToFourMebibytes() throws IOException {
    List<Integer> sizes = new ArrayList<>();
    // Kernels round and cap the size that they report.
    try (Socket socket =
        new Socket() {
          @Override
          public void setSendBufferSize(int size) {
            sizes.add(size);
          }
        }) {
      SendBuffer buffer = SendBuffer.of(socket);
      int written = 0;
      for (int size = 16 << 10; size <= 4 << 20; size *= 2) {
        int limit = (128 << 10) + 8 * size;
        buffer.wrote(limit - written);
        assertThat(sizes).endsWith(size);
        assertThat(buffer.sliceBytes()).isEqualTo(size / 2);
        buffer.wrote(1);
        assertThat(sizes).endsWith(Math.min(2 * size, 4 << 20));
        written = limit + 1;
      }
    }
  }
}
