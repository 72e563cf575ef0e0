package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

final class ClientHelloTest {
  private static ByteBuf helloTo(String host) throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine(host, 8883);
    client.setUseClientMode(true);
    ByteBuffer record = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), record);
    return Unpooled.wrappedBuffer(record.flip());
  }

  @Test
  void readsTheNameOfACompleteRecordAndConsumesNothing() throws Exception {
    ByteBuf hello = helloTo("a.example");
    assertThat(ClientHello.serverName(hello)).contains("a.example");
    assertThat(hello.readerIndex()).isZero();
    for (int length = 0; length < hello.readableBytes(); length++) {
      assertThat(ClientHello.serverName(hello.slice(0, length))).isEmpty();
    }
    assertThat(ClientHello.serverName(helloTo("127.0.0.1"))).isEmpty();
  }

  @Test
  void staysWithinTheRecordWhateverItsLengthsSay() throws Exception {
    ByteBuf hello = helloTo("a.example");
    for (int i = 0; i < hello.readableBytes(); i++) {
      for (int value : new int[] {0, 1, 0x7F, 0xFF}) {
        ByteBuf damaged = Unpooled.copiedBuffer(hello).setByte(i, value);
        assertThat(ClientHello.serverName(damaged).orElse(""))
            .hasSizeLessThan(hello.readableBytes());
      }
    }
  }
}
