package io.blipmq.gateway.connection;

/** Tells a connection that bytes have arrived which a decoder before it cannot pass on yet. */
public enum ArrivalEvent {
  PARTIAL
}
