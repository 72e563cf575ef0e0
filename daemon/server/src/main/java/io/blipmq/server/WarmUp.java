package io.blipmq.server;

import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.Arrays;
import java.util.Optional;

/**
 * Sends a few MQTT messages through a throwaway broker before the daemon starts. The JVM then links
 * and compiles that path while no client waits, instead of stalling the first ones.
 *
 * <p>The throwaway broker stores nothing, and shares no state with the real one. It accepts one
 * connection, on a free port of the loopback.
 */
final class WarmUp {
  private static final int MAX_ROUNDS = 1_000;
  private static final long MAX_NANOS = 80_000_000;
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final long MEMORY_BYTES = 4 << 20;

  private static final byte[] CONNECT = {0x10, 13, 0, 4, 'M', 'Q', 'T', 'T', 4, 2, 0, 0, 0, 1, 'w'};
  private static final int CONNACK_BYTES = 4;
  private static final byte[] SUBSCRIBE = {(byte) 0x82, 6, 0, 1, 0, 1, 'w', 0};
  private static final int SUBACK_BYTES = 5;

  /** Two messages at QoS 0, which come back unchanged. Zeros fill the second to its length, 256. */
  private static final byte[] PUBLISHES =
      Arrays.copyOf(
          new byte[] {0x30, 4, 0, 1, 'w', 0, 0x30, (byte) 0x80, 2, 0, 1, 'w'}, 6 + 3 + 256);

  private static final byte[] DISCONNECT = {(byte) 0xE0, 0};

  private WarmUp() {}

  /** Returns how many round trips it made before its time was up. */
  static int run() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    GatewayConfig config = GatewayConfig.on(address).withEventLoops(1).withMaxConnections(1);
    Broker broker =
        Broker.open(
            BrokerConfig.defaults(MEMORY_BYTES),
            Optional.of(new WarmUpLog()),
            Environment.system());
    try (Gateway gateway = Gateway.start(config, broker, Authenticator.OPEN);
        Socket client = new Socket(Proxy.NO_PROXY)) {
      client.connect(gateway.address(), TIMEOUT_MILLIS);
      client.setSoTimeout(TIMEOUT_MILLIS);
      client.setTcpNoDelay(true);
      exchange(client, CONNECT, CONNACK_BYTES);
      exchange(client, SUBSCRIBE, SUBACK_BYTES);
      long began = System.nanoTime();
      int rounds = 0;
      do {
        exchange(client, PUBLISHES, PUBLISHES.length);
      } while (++rounds < MAX_ROUNDS && System.nanoTime() - began < MAX_NANOS);
      exchange(client, DISCONNECT, 0);
      return rounds;
    } finally {
      // Closing it could wait for a checkpoint, which its log would never confirm.
      broker.abandon();
    }
  }

  private static void exchange(Socket client, byte[] request, int replyBytes) throws IOException {
    client.getOutputStream().write(request);
    if (client.getInputStream().readNBytes(replyBytes).length < replyBytes) {
      throw new EOFException("the warm-up's connection was closed");
    }
  }
}
