package io.blipmq.compatibility;

import io.blipmq.gateway.connection.auth.BrokerSecret;
import io.blipmq.gateway.connection.auth.Token;
import io.blipmq.server.BlipServer;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;

/**
 * Makes a browser token that outlasts a recording. A broker issues none for more than a week, so
 * the release's own code signs an issued token again, with a later expiry. Stateless.
 */
final class LastingToken {
  private static final Instant EXPIRY = Instant.parse("2099-01-31T09:00:00Z");

  private LastingToken() {}

  static String issue(Session session, String topic) throws Exception {
    Answer answer = session.run("POST /api/v1/tokens {\"topics\":[\"%s\"]}".formatted(topic));
    String text = answer.values().get("token").getFirst();
    Token issued = Token.parse(text).orElseThrow();
    Method broker = BlipServer.class.getDeclaredMethod("broker");
    broker.setAccessible(true);
    byte[] secret = BrokerSecret.of((io.blipmq.core.Broker) broker.invoke(session.server()));
    byte[] key = Broker.API_KEY.getBytes(StandardCharsets.UTF_8);
    String digest = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(key));
    if (!issued.isSignedAs(text, secret, digest)) {
      throw new IllegalStateException("this release signs tokens in another way");
    }
    return new Token(issued.issuer(), EXPIRY.toEpochMilli(), issued.topics()).sign(secret, digest);
  }
}
