package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the memory that connections really allocate with the limit of {@link BufferMemory}. */
final class HeldMemoryTest {
  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  private final GatewayStats stats = new GatewayStats();
  private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true, true);
  private final List<Socket> sockets = new ArrayList<>();

  /** A connection whose peer reads only as much as the test allows. */
  private final class Socket extends EmbeddedChannel {
    final ByteArrayOutputStream received = new ByteArrayOutputStream();
    final OutboundBuffer outbound;
    private int allowedBytes;
    private boolean records;

    Socket(BufferMemory memory) {
      config().setAllocator(allocator);
      PendingInput.install(this);
      memory.install(this);
      outbound = new OutboundBuffer(this, stats, memory);
      sockets.add(this);
    }

    void send(byte[] bytes) {
      outbound.buffer().writeBytes(bytes);
      outbound.flush();
    }

    Socket share(byte[] payload) {
      outbound.share(payload, 0, payload.length);
      outbound.flush();
      return this;
    }

    Socket peerReads(int bytes) {
      allowedBytes += bytes;
      unsafe().flush();
      return this;
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer unsent) throws Exception {
      while (allowedBytes > 0 && unsent.current() instanceof ByteBuf first) {
        int count = Math.min(allowedBytes, first.readableBytes());
        if (records) {
          first.getBytes(first.readerIndex(), received, count);
        }
        allowedBytes -= count;
        unsent.removeBytes(count);
      }
    }

    /** Returns the size of the next read buffer after many reads that filled theirs. */
    @SuppressWarnings("deprecation") // Netty offers no other type for the handle
    int readBytes() {
      RecvByteBufAllocator.Handle handle = config().getRecvByteBufAllocator().newHandle();
      for (int i = 0; i < 20; i++) {
        handle.attemptedBytesRead(handle.guess());
        handle.lastBytesRead(handle.guess());
      }
      ByteBuf buffer = handle.allocate(allocator);
      int capacity = buffer.capacity();
      buffer.release();
      return capacity;
    }
  }

  private long allocatedBytes() {
    return allocator.metric().usedDirectMemory();
  }

  @AfterEach
  void closingFreesEverything() {
    sockets.forEach(Socket::finishAndReleaseAll);
    assertThat(allocatedBytes()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"3600000, 800000", "3600000, 2000", "270000, 2000"})
  void partlySentRepliesStayWithinTwiceTheLimit(int replyBytes, int unreadBytes) {
    BufferMemory memory = new BufferMemory(4 * MIB, stats);
    byte[] reply = new byte[replyBytes];
    for (int i = 0; i < 30; i++) {
      new Socket(memory).peerReads(replyBytes - unreadBytes).send(reply);
      assertThat(allocatedBytes()).isLessThanOrEqualTo(8 * MIB);
    }
  }

  @Test
  void theSentPartOfALargeReplyCausesNoEviction() {
    BufferMemory memory = new BufferMemory(4 * MIB, stats);
    byte[] reply = new byte[2 * MIB + 1];
    for (int i = 0; i < 10; i++) {
      new Socket(memory).peerReads(2 * MIB - 10 * KIB).send(reply);
    }
    assertThat(sockets).allMatch(Socket::isOpen);
    assertThat(memory.isShort()).isFalse();
  }

  @Test
  void smallRepliesAfterLargeOnesHoldLittle() {
    Socket socket = new Socket(new BufferMemory(4 * MIB, stats));
    socket.send(new byte[1]);
    for (int i = 0; i < 10; i++) {
      socket.send(new byte[8 * KIB + 1]);
      socket.send(new byte[1]);
    }
    assertThat(allocatedBytes()).isLessThan(90 * KIB);
  }

  @Test
  void piecesArriveWholeAndInOrder() {
    Socket socket = new Socket(new BufferMemory(4 * MIB, stats));
    socket.records = true;
    byte[] reply = new byte[MIB + 7];
    new Random(1).nextBytes(reply);
    var written = socket.writeAndFlush(allocator.buffer().writeBytes(reply));
    socket.peerReads(reply.length - 1);
    assertThat(written.isDone()).isFalse();
    socket.peerReads(1);
    assertThat(written.isSuccess()).isTrue();
    assertThat(socket.received.toByteArray()).isEqualTo(reply);
  }

  @Test
  void readsAndWritesAreLargeOnlyWhileMemoryIsPlentiful() {
    BufferMemory memory = new BufferMemory(128 * MIB, stats);
    Socket socket = new Socket(memory);
    assertThat(socket.readBytes()).isEqualTo(512 * KIB);
    assertThat(isFullAt(socket, 128 * KIB)).isFalse();
    memory.received(new Socket(memory), () -> 16 * MIB).changed();
    assertThat(socket.readBytes()).isEqualTo(128 * KIB);
    assertThat(isFullAt(socket, 128 * KIB)).isTrue();
  }

  @Test
  void aSmallHeapHasNoLargeReadsOrWrites() {
    Socket socket = new Socket(new BufferMemory(64 * MIB, stats));
    assertThat(socket.readBytes()).isEqualTo(128 * KIB);
    assertThat(isFullAt(socket, 128 * KIB)).isTrue();
  }

  private static boolean isFullAt(Socket socket, int bytes) {
    socket.outbound.buffer().writeZero(bytes);
    boolean full = socket.outbound.isFull();
    socket.peerReads(bytes).outbound.flush();
    return full;
  }

  @Test
  void aDecoderThatKeepsBuffersGetsNoLargeReads() {
    Socket socket = new Socket(new BufferMemory(128 * MIB, stats));
    socket.pipeline().addLast(new HttpRequestDecoder());
    assertThat(socket.readBytes()).isEqualTo(128 * KIB);
  }

  @Test
  void readsAreSmallUntilAnEvictedConnectionIsClosed() {
    BufferMemory memory = new BufferMemory(MIB, stats);
    Socket healthy = new Socket(memory);
    Socket stalled = new Socket(memory);
    memory.received(stalled, () -> 3 * MIB).changed();
    assertThat(healthy.readBytes()).isEqualTo(2 * KIB);
    stalled.runPendingTasks();
    assertThat(stalled.isOpen()).isFalse();
    assertThat(healthy.readBytes()).isEqualTo(128 * KIB);
  }

  @Test
  void aSharedPayloadCountsOnceUntilItsLastHolderIsDone() {
    BufferMemory memory = new BufferMemory(4 * MIB, stats);
    byte[] payload = new byte[MIB];
    for (int i = 0; i < 300; i++) {
      assertThat(new Socket(memory).share(payload).isWritable()).isFalse();
    }
    assertThat(allocatedBytes()).isLessThan(3 * MIB);
    assertThat(stats.evicted()).isZero();

    sockets.stream().skip(1).forEach(Socket::finishAndReleaseAll);
    assertThat(memory.isMostlyUnused()).isFalse();
    assertThat(sockets.getFirst().peerReads(MIB).isWritable()).isTrue();
    assertThat(memory.isMostlyUnused()).isTrue();
  }

  @Test
  void stalledReadersOfDifferentPayloadsAreStillEvicted() {
    BufferMemory memory = new BufferMemory(4 * MIB, stats);
    for (int i = 0; i < 30; i++) {
      new Socket(memory).share(new byte[MIB]);
    }
    assertThat(sockets).filteredOn(Socket::isOpen).hasSizeBetween(1, 8);
  }

  @Test
  void answersAndACloseWaitBehindSharedPayloadsAndAreCounted() {
    BufferMemory memory = new BufferMemory(8 * MIB, stats);
    byte[] all = new byte[2 * MIB];
    new Random(1).nextBytes(all);
    Socket socket = new Socket(memory);
    socket.records = true;
    for (int start : List.of(0, 100_000)) {
      socket.outbound.buffer().writeBytes(all, start, 10);
      socket.outbound.share(all, start + 10, 99_990);
    }
    assertThat(socket.outbound.overfull()).isFalse();
    socket.outbound.buffer().writeBytes(all, 200_000, all.length - 200_000);
    socket.outbound.flushThen(() -> socket.send(new byte[] {7}));

    assertThat(socket.outbound.overfull()).isTrue();
    assertThat(memory.stalled(Duration.ZERO).getFirst().bytes()).isGreaterThan(MIB);
    for (int read = 0; read <= all.length; read += 7_000) {
      socket.peerReads(7_000);
    }
    assertThat(socket.received.toByteArray()).hasSize(all.length + 1).startsWith(all).endsWith(7);
  }

  @Test
  void operatorsSeeTheUnsentPartOfASharedPayload() {
    Socket socket = new Socket(new BufferMemory(8 * MIB, stats)).share(new byte[MIB]);
    ClientConnection connection = ClientConnection.of(socket);
    assertThat(connection.bufferedBytes() / KIB).isEqualTo(1024);
    socket.peerReads(256 * KIB);
    assertThat(connection.bufferedBytes() / KIB).isEqualTo(768);
    socket.peerReads(768 * KIB);
    assertThat(connection.bufferedBytes()).isZero();
  }

  /** Otherwise one poll would put a slow reader's whole backlog before the answer to its ping. */
  @Test
  void aSharedPayloadFillsTheBufferUntilItIsWritten() {
    Socket socket = new Socket(new BufferMemory(8 * MIB, stats));
    socket.outbound.share(new byte[MIB], 0, MIB);
    assertThat(socket.outbound.isFull()).isTrue();

    socket.outbound.flush();
    assertThat(socket.peerReads(MIB).outbound.isFull()).isFalse();
  }
}
