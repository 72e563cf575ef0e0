package io.blipmq.api;

/** A change in the state of the connection to a broker; see {@link ConnectOptions#withListener}. */
public sealed interface ConnectionEvent {
  /**
   * The connection has been established or restored.
   *
   * @param address the address of the host that responded
   */
  record Connected(String address) implements ConnectionEvent {}

  /**
   * The connection was lost, or the first attempts to connect have failed. The client keeps trying.
   * This event is reported once per outage.
   *
   * @param address the address of the host that could not be reached
   * @param why a description of the failure
   */
  record Disconnected(String address, String why) implements ConnectionEvent {}
}
