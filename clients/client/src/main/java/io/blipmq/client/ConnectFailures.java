package io.blipmq.client;

import io.netty.handler.ssl.NotSslRecordException;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Describes why a server that accepted a socket did not serve it, in the same words for the native
 * protocol and for HTTP. The command line finds these words in a message, and adds its options.
 */
final class ConnectFailures {
  private static final int MAX_CAUSES = 8;

  // The JDK tells these failures from others only in its messages.
  private static final Pattern OTHER_NAME =
      Pattern.compile("^No (subject alternative|name matching)");
  private static final Pattern NOT_TLS = Pattern.compile("^Unsupported or unrecognized SSL");
  private static final Pattern FAILED_READ = Pattern.compile("^Connection reset$");
  private static final Pattern FAILED_WRITE = Pattern.compile("^(Broken pipe|Connection reset by)");
  private static final Pattern CERTIFICATE_ALERT =
      Pattern.compile("Received fatal alert: (\\w*certificate|unknown_ca)");

  private ConnectFailures() {}

  /** Describes a failed TLS handshake. */
  static String handshake(Address address, Throwable failure) {
    List<Throwable> causes = causes(failure);
    Throwable root = causes.getLast();
    String reason;
    if (root instanceof CertificateExpiredException) {
      reason = "the broker's certificate has expired (" + root.getMessage() + ")";
    } else if (root instanceof CertificateNotYetValidException) {
      reason = "the broker's certificate is not valid yet (" + root.getMessage() + ")";
    } else if (root instanceof CertificateException && says(root, OTHER_NAME)) {
      reason = "the broker's certificate is for another name than " + address.host();
    } else if (causes.stream().anyMatch(ConnectFailures::isDistrust)) {
      reason = "this client does not trust the broker's certificate (" + root.getMessage() + ")";
    } else if (root instanceof NotSslRecordException || says(root, NOT_TLS)) {
      reason = "the server answered, but not with TLS";
    } else if (isClosure(root)) {
      reason = "the server closed the connection, as a port without TLS does";
    } else {
      reason = refusedCertificate(failure).orElse(String.valueOf(failure.getMessage()));
    }
    return "the TLS handshake with " + address + " failed: " + reason;
  }

  /**
   * Describes a failure of the JDK's HTTPS client, which connects and shakes hands in one call.
   * Returns empty if no server has accepted the socket.
   */
  static Optional<String> https(Address address, IOException failure) {
    if (says(failure, FAILED_WRITE)) {
      // The client writes again only after the server has answered with TLS.
      return Optional.of(address + ": " + unanswered(true));
    }
    return failure instanceof SSLException || says(failure, FAILED_READ)
        ? Optional.of(handshake(address, failure))
        : Optional.empty();
  }

  /**
   * Describes the broker's refusal of this client's certificate, if that is the failure. In TLS 1.3
   * it arrives after the client has finished its handshake.
   */
  static Optional<String> refusedCertificate(Throwable failure) {
    return causes(failure).reversed().stream()
        .filter(each -> each instanceof SSLException && says(each, CERTIFICATE_ALERT))
        .findFirst()
        .map(alert -> "the broker requires a valid client certificate: " + alert.getMessage());
  }

  /** Describes a connection that the server ended before it sent any data. */
  static String unanswered(boolean encrypted) {
    return "the broker closed the connection without an answer, as a port that requires "
        + (encrypted ? "a client certificate does" : "TLS does");
  }

  private static boolean isDistrust(Throwable cause) {
    return cause instanceof CertPathBuilderException || cause instanceof CertPathValidatorException;
  }

  private static boolean isClosure(Throwable cause) {
    return cause instanceof ClosedChannelException
        || cause instanceof EOFException
        || cause instanceof SocketException;
  }

  private static boolean says(Throwable cause, Pattern words) {
    return words.matcher(String.valueOf(cause.getMessage())).find();
  }

  private static List<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, each -> each != null, Throwable::getCause)
        .limit(MAX_CAUSES)
        .toList();
  }
}
