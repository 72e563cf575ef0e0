package io.blipmq.cli;

import io.blipmq.cli.command.Blipmq;

/** Warns of arguments that are valid, but probably do not mean what was intended. Stateless. */
final class ArgumentCheck {
  private ArgumentCheck() {}

  static void run(Blipmq blipmq) {
    String address = blipmq.address();
    if (DirectStart.isPort(address)) {
      blipmq.hint(
          "the address %s is read as a host; for a port, write 127.0.0.1:%s"
              .formatted(address, address));
    }
  }
}
