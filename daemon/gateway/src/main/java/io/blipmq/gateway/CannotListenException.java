package io.blipmq.gateway;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;

/** Binding an address has failed, for example because it is in use. */
public final class CannotListenException extends IOException {
  private static final long serialVersionUID = 1;

  private final InetSocketAddress address;

  CannotListenException(InetSocketAddress address, Throwable cause) {
    super("cannot listen on " + address + ": " + cause.getMessage(), cause);
    this.address = address;
  }

  /** Returns the operating system's reason, without the address. */
  public String reason() {
    return String.valueOf(Objects.requireNonNull(getCause()).getMessage());
  }

  /** Returns the address that could not be bound. */
  public InetSocketAddress address() {
    return address;
  }
}
