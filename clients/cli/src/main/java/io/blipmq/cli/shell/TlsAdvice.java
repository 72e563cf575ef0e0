package io.blipmq.cli.shell;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Names the option that cures a TLS failure, which the Java client has put into words. */
public final class TlsAdvice {
  private static final String PLAIN = "leave out --tls, --ca, --cert and blips://";

  /** The client's words and their advice. The first match applies. */
  private static final List<Map.Entry<String, String>> ADVICE =
      List.of(
          Map.entry(
              "certificate has expired",
              "renew the file in the broker's tls.certificates, or correct this machine's clock"),
          Map.entry("certificate is not valid yet", "check this machine's clock"),
          Map.entry(
              "certificate is for another name",
              "set --addr or BLIPMQ_ADDR to a name or address that the certificate lists"),
          Map.entry(
              "does not trust the broker's certificate",
              "pass that certificate or its authority with --ca FILE, or add missing intermediate"
                  + " certificates to the file in the broker's tls.certificates"),
          Map.entry(
              "requires a valid client certificate",
              "pass one that the broker's tls.client_ca has signed with --cert and --cert-key"),
          Map.entry(
              "that requires a client certificate",
              "for such a port, pass --cert and --cert-key; otherwise see the broker's log"),
          Map.entry(
              "that requires TLS",
              "for such a port, add --tls or use a blips:// address; otherwise see the broker's"
                  + " log"),
          Map.entry("but not with TLS", "check the port in --addr, or " + PLAIN),
          Map.entry(
              "as a port without TLS does",
              "if the broker has no tls.certificates, " + PLAIN + "; otherwise see its log"),
          Map.entry("the TLS handshake with", "check --addr, and see the broker's log"));

  private TlsAdvice() {}

  /** Returns the message, followed by the advice if there is any. */
  public static String addTo(String message) {
    return message + after(message).orElse("");
  }

  /** Returns the text to append to a message; empty if the message is not about TLS. */
  static Optional<String> after(String message) {
    return ADVICE.stream()
        .filter(each -> message.contains(each.getKey()))
        .findFirst()
        .map(each -> "; " + each.getValue());
  }
}
