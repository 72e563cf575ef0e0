package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.connectors.tls.SendBuffer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class MqttWriterTest {
  private static final long MILLI = 1_000_000;

  private record Flush(int bytes, long nanos) {}

  private final BlockingQueue<Flush> flushes = new LinkedBlockingQueue<>();
  private final ByteArrayOutputStream out =
      new ByteArrayOutputStream() {
        @Override
        public void flush() {
          flushes.add(new Flush(size(), System.nanoTime()));
        }
      };
  private final Socket unconnected = new Socket();
  private final SendBuffer buffer = SendBuffer.of(unconnected);
  private final Transit transit = new Transit();
  private final MqttWriter writer = new MqttWriter(out, buffer, false, transit);

  MqttWriterTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    writer.end();
    unconnected.close();
  }

  private Future<?> start() {
    return MqttPeer.inBackground(() -> {
      writer.run();
      return null;
    });
  }

  private static byte[] random(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  @Test
  void writesQueuedPacketsWithOneFlushAndTracksTheirPositions() throws Exception {
    int slice = buffer.sliceBytes();
    Outgoing large = writer.send(Outgoing.Kind.ANSWERED, random(300_000), Outgoing.Steps.NONE);
    Outgoing ping = writer.ping();
    assertThat(large.hasBegun()).isFalse();
    var ignored = start();

    assertThat(flushes.take().bytes()).isEqualTo(300_002);
    assertThat(Arrays.copyOf(out.toByteArray(), 300_000)).isEqualTo(random(300_000));
    assertThat(large.written).isTrue();
    assertThat(ping.end).isEqualTo(300_002);
    assertThat(buffer.sliceBytes()).isGreaterThan(slice);
    assertThat(writer.isBlocked()).isFalse();
  }

  @Test
  void pausesBeforeTheHeaderTheBodyAndTheLastByteOfASuspect() throws Exception {
    var steps = new Outgoing.Steps(20 * MILLI, 10 * MILLI);
    Outgoing packet = writer.send(Outgoing.Kind.ANSWERED, random(20_000), steps);
    var ignored = start();

    List<Flush> all = List.of(flushes.take(), flushes.take(), flushes.take(), flushes.take());
    assertThat(all).map(Flush::bytes).containsExactly(0, 32, 19_999, 20_000);
    assertThat(all.get(1).nanos() - all.get(0).nanos()).isGreaterThanOrEqualTo(20 * MILLI);
    assertThat(all.get(2).nanos() - all.get(1).nanos()).isGreaterThanOrEqualTo(10 * MILLI);
    assertThat(packet.stepNanos - all.get(2).nanos()).isGreaterThanOrEqualTo(10 * MILLI);
    assertThat(out.toByteArray()).isEqualTo(random(20_000));
    assertThat(packet.end).isEqualTo(20_000);
  }

  @Test
  void aPauseIsNotSilenceAndEndsWithTheConnection() {
    long hour = TimeUnit.HOURS.toNanos(1);
    long before = System.nanoTime();
    transit.listening(true);
    var ignored = writer.send(Outgoing.Kind.ANSWERED, random(99), new Outgoing.Steps(hour, 1));
    writer.end();
    assertThatThrownBy(writer::run).hasMessage("the connection has ended");
    assertThat(transit.silentNanos(before + hour)).isNotPositive();
    assertThat(out.size()).isZero();
  }

  @Test
  void queuesOnlyOnePongForManyPings() throws Exception {
    IntStream.range(0, 100).forEach(_ -> writer.pong(new byte[] {7}));
    writer.end();
    writer.run();
    var written = new ByteArrayInputStream(out.toByteArray());
    assertThat(WebSocketStreamTest.unmask(written, "8A81", 1)).containsExactly(7);
    assertThat(written).isEmpty();
  }
}
