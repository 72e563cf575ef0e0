package io.blipmq.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.ByteBuffer;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadSubscriberIT {
  @ParameterizedTest
  @CsvSource({
    "1,0 1 2 3,0,0",
    "1,0 1 1 2 0,2,2",
    "1,0 4 2 1 3,0,3",
    "1,0 3 1 1 3 2,2,4",
    "2,1 0 3 2 5 4,0,0",
    "2,0 4 1 2 2 3 1,2,3",
  })
  void tellsDuplicatesFromLateMessages(int topics, String numbers, int duplicates, int outOfOrder)
      throws IOException {
    try (ServerSocket broker = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      URI target = URI.create("nats://127.0.0.1:" + broker.getLocalPort());
      Dialect dialect =
          Dialect.of(PlanTest.plan(target, new Plan.Shape(1, 1, topics, 16, 0), 1, 1));
      try (LoadSubscriber subscriber = new LoadSubscriber(dialect, 1, new Histogram(3))) {
        for (String number : numbers.split(" ", -1)) {
          subscriber.arrived(ByteBuffer.allocate(16).putLong(1).putLong(Long.parseLong(number)), 0);
        }

        assertThat(subscriber.duplicates()).isEqualTo(duplicates);
        assertThat(subscriber.outOfOrder()).isEqualTo(outOfOrder);
      }
    }
  }
}
