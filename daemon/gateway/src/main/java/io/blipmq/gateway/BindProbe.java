package io.blipmq.gateway;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;

/** Binds an address briefly without listening, to learn whether it is available. Stateless. */
final class BindProbe {
  private BindProbe() {}

  static void check(InetSocketAddress address) throws CannotListenException {
    ProtocolFamily family =
        address.getAddress() instanceof Inet6Address
            ? StandardProtocolFamily.INET6
            : StandardProtocolFamily.INET;
    try (SocketChannel socket = SocketChannel.open(family)) {
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
    } catch (IOException e) {
      throw new CannotListenException(address, e);
    }
  }
}
