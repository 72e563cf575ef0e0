package io.blipmq.server.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An identity provider, and where its signing keys are. Without a file or a URL, they are found by
 * OpenID discovery.
 *
 * @param name the claim {@code iss} of its tokens
 * @param tlsCa the authorities of its certificate; empty for those that Java trusts
 */
public record JwtIssuer(
    String name, Optional<Path> jwksFile, Optional<URI> jwksUrl, Optional<Path> tlsCa) {
  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)localhost|127(\\.[0-9]{1,3}){3}|\\[::1]");

  /** A principal's name has a # after the issuer, and the log shows it. */
  private static final Pattern NAME = Pattern.compile("[!-~&&[^#\"]]{1,255}");

  private static final String SECURE =
      "an https:// URL without a password (http:// only on this machine)";

  static JwtIssuer of(EntryFields fields) {
    String name = fields.requiredText("issuer");
    Optional<Path> file = path(fields, "jwks_file");
    Optional<String> url = fields.text("jwks_url");
    var issuer =
        new JwtIssuer(name, file, url.flatMap(JwtIssuer::secureUrl), path(fields, "tls_ca"));
    if (fields.get("issuer").isPresent() && !NAME.matcher(name).matches()) {
      fields.problem("issuer: expected the tokens' claim iss, without spaces, quotes and #");
    } else if (file.isPresent() && url.isPresent()) {
      fields.problem("set either jwks_file or jwks_url, not both");
    } else if (url.isPresent() && issuer.jwksUrl.isEmpty()) {
      fields.problem("jwks_url: expected " + SECURE);
    } else if (file.isEmpty() && url.isEmpty() && !name.isEmpty() && secureUrl(name).isEmpty()) {
      fields.problem("issuer: expected " + SECURE + ", or else set jwks_file or jwks_url");
    }
    boolean sameKeys = fields.repeats("keys", issuer.toString());
    if (fields.repeats("issuer", name) && !sameKeys) {
      fields.problem(
          "an earlier entry has the same issuer; give both the same jwks_file, jwks_url and"
              + " tls_ca");
    }
    return issuer;
  }

  private static Optional<Path> path(EntryFields fields, String field) {
    Optional<String> text = fields.text(field);
    try {
      if (text.filter(one -> one.isBlank() || one.contains(RawValue.PEM) || one.startsWith("{"))
          .isEmpty()) {
        return text.map(Path::of);
      }
    } catch (InvalidPathException e) {
      // Reported below.
    }
    fields.problem(field + ": expected the path of a file");
    return Optional.empty();
  }

  /** Parses a URL from which keys can be fetched; empty if somebody could alter them on the way. */
  public static Optional<URI> secureUrl(String text) {
    try {
      URI url = new URI(text);
      boolean secure =
          url.getHost() != null
              && url.getUserInfo() == null
              && ("https".equals(url.getScheme())
                  || ("http".equals(url.getScheme()) && LOOPBACK.matcher(url.getHost()).matches()));
      return secure ? Optional.of(url) : Optional.empty();
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }
}
