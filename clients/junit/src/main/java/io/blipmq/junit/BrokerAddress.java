package io.blipmq.junit;

/**
 * The address of a test's broker, which serves all protocols on one port. Its string form is {@code
 * host:port}, so you can write {@code "http://" + address} or {@code "tcp://" + address}.
 */
public record BrokerAddress(String host, int port) {
  @Override
  public String toString() {
    return host + ":" + port;
  }
}
