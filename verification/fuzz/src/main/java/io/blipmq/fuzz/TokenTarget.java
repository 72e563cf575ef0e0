package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.core.topic.ResultTokens;
import io.blipmq.gateway.connection.auth.Token;
import io.blipmq.gateway.connection.auth.TokenSecret;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Browser tokens, and the tokens that link a result to its job. Their parsers throw nothing. A
 * browser token survives signing, is valid only as it was signed, and never appears in a log.
 */
final class TokenTarget implements Target {
  private static final byte[] SECRET = "the secret of the fuzz target".getBytes(UTF_8);
  private static final TokenSecret SHARED = TokenSecret.of("shared".repeat(6)).orElseThrow();
  private static final String DIGEST = "digest";
  private static final long CREATED_MILLIS = 1_800_000_000_000L;

  /** The only valid token. A fuzzer cannot compute another signature. */
  private static final String ISSUED =
      new Token("shop", CREATED_MILLIS, List.of("orders/7", "news/#")).sign(SECRET, DIGEST);

  @Override
  public List<byte[]> seeds(Seeds repository) {
    String dated = addressed("order-7").headers().get(Requester.CORRELATION_DATA).orElseThrow();
    String claims = String.join("\0", "shop", Long.toString(CREATED_MILLIS), "orders/7", "news/#");
    return List.of(ISSUED.getBytes(UTF_8), dated.getBytes(UTF_8), claims.getBytes(UTF_8));
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, UTF_8);
    checkResultToken(text);
    boolean asText = checkBrowserToken(input, text);
    boolean asClaims =
        checkBrowserToken(input, "bmqt1." + Base64.getUrlEncoder().encodeToString(input) + ".");
    return asText || asClaims;
  }

  private static boolean checkBrowserToken(byte[] input, String text) {
    Optional<Token> parsed = Checks.bounded(input, () -> Token.parse(text));
    parsed.ifPresent(token -> {
      Checks.that(
          token.isSignedAs(text, SECRET, DIGEST) == text.equals(ISSUED),
          "only the issued text is valid");
      String signed = token.sign(SECRET, DIGEST);
      if (signed.length() <= Token.MAX_LENGTH) {
        Checks.same(Token.parse(signed), parsed, "a token survives signing");
      }
      Checks.that(!token.isSignedAs(signed, SECRET, "other"), "a token belongs to one key");
      Checks.same(Token.redact("?token=" + signed + "&"), "?token=[token]&", "a log has no token");
      String shared = token.signShared(SHARED, DIGEST);
      Checks.same(Token.parse(shared), Token.parse(signed), "both versions have the same claims");
      Checks.that(!token.isSharedAs(text, SHARED, DIGEST), "no shared token was issued");
      Checks.same(Token.redact(shared), "[token]", "a log has no shared token");
    });
    return parsed.isPresent();
  }

  private static void checkResultToken(String text) {
    Message reply = Message.builder(new byte[0]).header(Requester.CORRELATION_DATA, text).build();
    Checks.that(
        KeptResults.jobCreatedMillis(reply).isEmpty() || ResultTokens.answers(reply, null),
        "a dated token is a token");
    Message job = addressed("order-" + text);
    Message duplicate = addressed("order-" + text);
    Checks.same(
        KeptResults.jobCreatedMillis(job),
        OptionalLong.of(CREATED_MILLIS),
        "a token has its job's time");
    Checks.that(
        JobId.fingerprint(job) == JobId.fingerprint(duplicate),
        "a duplicate has its original's fingerprint");
    Checks.that(!ResultTokens.answers(job, duplicate), "two jobs do not share a result");
  }

  private static Message addressed(String dedupId) {
    return KeptResults.addressed(
        "jobs",
        Message.builder(new byte[0])
            .createdMillis(CREATED_MILLIS)
            .header(Message.KEEP_RESULT, "true")
            .header(Message.DEDUP_ID, dedupId)
            .build());
  }
}
