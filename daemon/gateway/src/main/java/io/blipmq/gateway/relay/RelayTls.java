package io.blipmq.gateway.relay;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;

/** Encrypts relayed connections between nodes. Any thread. */
public interface RelayTls {
  /** Whether nodes must show certificates to each other; then every relay is encrypted. */
  boolean isRequired();

  /** Adds the follower's side of TLS at the end of the pipeline. */
  void connect(Channel channel, InetSocketAddress leader);

  /**
   * Adds the leader's side of TLS in front of the named handler.
   *
   * @throws IllegalArgumentException if this node has no certificate
   */
  void accept(Channel channel, String handler);
}
