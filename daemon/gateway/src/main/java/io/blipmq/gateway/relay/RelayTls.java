package io.blipmq.gateway.relay;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;

/** Encrypts relayed connections between nodes. Any thread. */
public interface RelayTls {
  /** How a relay is protected. */
  enum Mode {
    CLEAR,
    /** TLS with the leader's certificate, and the follower's too if nodes have an authority. */
    TLS,
    /** TLS in which both nodes prove the cluster's secret. */
    SECRET
  }

  /** Returns how this node relays a client. */
  Mode mode(boolean clientUsesTls);

  /** Adds the follower's side of TLS at the end of the pipeline, unless the mode is clear. */
  void connect(Channel channel, InetSocketAddress leader);

  /**
   * Adds the leader's side of TLS in front of the named handler, unless the mode is clear.
   *
   * @throws IllegalArgumentException if this node does not accept that mode
   */
  void accept(Channel channel, String handler, Mode mode);
}
