package io.blipmq.gateway;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The TLS of all listeners of a gateway. Any thread. */
record ListenerTls(@Nullable Tls common) {
  static final ListenerTls NONE = new ListenerTls(null);

  /**
   * Reads the files.
   *
   * @throws IOException if a file is invalid
   * @throws IllegalArgumentException if a listener uses TLS without a certificate
   */
  static ListenerTls open(GatewayConfig config, Protocols protocols) throws IOException {
    if (config.tls().isPresent()) {
      return new ListenerTls(
          Tls.open(config.tls().get(), protocols.alpn(), config.helloDeadline()));
    }
    for (Listener listener : config.listeners()) {
      if (listener.encryption() == Listener.Encryption.TLS) {
        throw new IllegalArgumentException(
            "TLS on " + listener.bind() + " needs a certificate, and there is none");
      }
    }
    return NONE;
  }

  List<CertificateExpiry> expiries() {
    return common == null ? List.of() : common.expiries();
  }

  void reloadIfChanged() {
    if (common != null) {
      common.reloadIfChanged();
    }
  }
}
