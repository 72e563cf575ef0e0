package io.blipmq.server.jwt;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/**
 * An identity provider on the loopback, with OpenID discovery. It signs with the JDK alone, so it
 * shares no code with the broker's verifier. In JSON that is passed in, ' stands for ". Any thread.
 */
public final class TokenProvider implements AutoCloseable {
  public static final String AUDIENCE = "blipmq";

  /** How long a broker lets a login wait for the keys. */
  public static final Duration PATIENCE = SigningKeys.Timing.DEFAULT.patience();

  /** The keys of closed providers, because generating one takes about a second. */
  private static final Queue<KeyPair> SPARE_PAIRS = new ConcurrentLinkedQueue<>();

  private record SigningKey(String id, KeyPair pair) {}

  private final HttpServer server;
  private final String issuer;
  private final List<SigningKey> keys = new CopyOnWriteArrayList<>();
  private final List<KeyPair> borrowed = new CopyOnWriteArrayList<>();
  private final AtomicInteger keyCount = new AtomicInteger();
  private final AtomicInteger fetches = new AtomicInteger();
  private volatile CompletableFuture<Void> released = CompletableFuture.completedFuture(null);
  private volatile boolean down;
  private volatile String announced;

  private TokenProvider(HttpServer server, String scheme, String path) {
    this.server = server;
    this.issuer = scheme + "://127.0.0.1:" + server.getAddress().getPort() + path;
    this.announced = issuer;
  }

  /** Starts a provider with one key. */
  public static TokenProvider start() throws IOException {
    return start("/realms/shop");
  }

  /** Starts a provider whose issuer ends with this path. */
  public static TokenProvider start(String path) throws IOException {
    return new TokenProvider(HttpServer.create(anyPort(), 0), "http", path).serve();
  }

  /** Starts a provider with HTTPS. */
  public static TokenProvider start(SSLContext tls) throws IOException {
    HttpsServer server = HttpsServer.create(anyPort(), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    return new TokenProvider(server, "https", "").serve();
  }

  private static InetSocketAddress anyPort() {
    return new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
  }

  private TokenProvider serve() {
    rotate();
    server.createContext("/", this::answer);
    server.start();
    return this;
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String base = issuer.replaceFirst("/$", "");
      String url = base.replaceFirst("(:\\d+).*", "$1") + exchange.getRequestURI();
      String body = "";
      if (url.equals(base + "/.well-known/openid-configuration")) {
        body = "{'issuer':'%s','jwks_uri':'%s/keys'}".formatted(announced, base).replace('\'', '"');
      } else if (url.equals(base + "/keys")) {
        body = keySet();
        fetches.incrementAndGet();
      }
      released.join();
      exchange.sendResponseHeaders(down ? 503 : body.isEmpty() ? 404 : 200, 0);
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  public String issuer() {
    return issuer;
  }

  /** Names another issuer in the discovery document. */
  void announce(String name) {
    announced = name;
  }

  /** Returns how many requests for the keys have arrived. */
  public int fetches() {
    return fetches.get();
  }

  /** Begins or ends an outage, in which every request gets the status 503. */
  public void down(boolean outage) {
    down = outage;
  }

  /** Leaves all requests unanswered until {@link #release}. */
  public void hold() {
    released = new CompletableFuture<>();
  }

  public void release() {
    released.complete(null);
  }

  /** Signs with a new key from now on. The earlier keys stay published. */
  public void rotate() {
    KeyPair pair = borrowPair();
    borrowed.add(pair);
    keys.add(new SigningKey("key-" + keyCount.incrementAndGet(), pair));
  }

  private static KeyPair borrowPair() {
    KeyPair spare = SPARE_PAIRS.poll();
    if (spare != null) {
      return spare;
    }
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  /** Stops publishing all keys but the newest. */
  public void withdrawOldKeys() {
    keys.retainAll(List.of(keys.getLast()));
  }

  /** Returns the id of the key that signs. */
  public String keyId() {
    return keys.getLast().id;
  }

  public RSAPublicKey publicKey() {
    return (RSAPublicKey) keys.getLast().pair.getPublic();
  }

  /** Returns the published keys as a JSON Web Key Set. */
  public String keySet() {
    return keys.stream()
        .map(key -> {
          var open = (RSAPublicKey) key.pair.getPublic();
          return "{'kty':'RSA','use':'sig','kid':'%s','n':'%s','e':'%s'}"
              .formatted(key.id, unsigned(open.getModulus()), unsigned(open.getPublicExponent()));
        })
        .collect(Collectors.joining(",", "{'keys':[", "]}"))
        .replace('\'', '"');
  }

  /**
   * Returns a token for {@link #AUDIENCE}, which lasts up to a second less than its life.
   *
   * @param more further claims, such as {@code 'tenant':'acme'}; may be empty
   */
  public String token(String subject, Duration life, String more) {
    long expiry = Instant.now().plus(life).getEpochSecond();
    return sign(
        "{'alg':'RS256','typ':'JWT','kid':'%s'}".formatted(keyId()),
        "{'iss':'%s','aud':'%s','sub':'%s','exp':%d%s}"
            .formatted(issuer, AUDIENCE, subject, expiry, more.isEmpty() ? "" : "," + more));
  }

  /** Signs any header and claims with RS256. */
  public String sign(String header, String claims) {
    String signed = encode(header) + "." + encode(claims);
    try {
      Signature signature = Signature.getInstance("SHA256withRSA");
      signature.initSign(keys.getLast().pair.getPrivate());
      signature.update(signed.getBytes(UTF_8));
      return signed + "." + encode(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns JSON as a part of a token. */
  public static String encode(String json) {
    return encode(json.replace('\'', '"').getBytes(UTF_8));
  }

  /** Returns bytes as a part of a token. */
  public static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private static String unsigned(BigInteger number) {
    byte[] bytes = number.toByteArray();
    return encode(Arrays.copyOfRange(bytes, bytes[0] == 0 ? 1 : 0, bytes.length));
  }

  @Override
  public void close() {
    release();
    server.stop(0);
    SPARE_PAIRS.addAll(borrowed);
    borrowed.clear();
  }
}
