package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Secret;
import io.blipmq.gateway.connection.auth.TokenSecret;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The configured API keys and their permissions. Holds digests, so that neither a message nor a
 * dump of this object shows a key. Lookups use salted digests, so their timing says nothing about a
 * key. Any thread.
 */
public final class ApiKeys {
  private static final int MAX_BYTES = 1_024;

  /** A key of this length counts as random, as a token secret or a cluster's secret does. */
  private static final int STRONG_CHARS = 32;

  private static final Pattern UNNAMED = Pattern.compile("key-\\d+");

  private final List<Owned> keys = new ArrayList<>();
  private final Map<Digest, Principal> bySaltedDigest = new HashMap<>();
  private final Map<String, Owned> byName = new HashMap<>();
  private final int unnamed;
  private final String salt;
  private final Principal anonymous;
  private final boolean users;
  private final Optional<TokenSecret> tokenSecret;

  /** A key's digest and its principal. */
  private record Owned(Digest digest, Principal owner, boolean isShort) {}

  /** The SHA-256 digest of a key. Its string form is hexadecimal. */
  public static final class Digest {
    private final byte[] bytes;

    private Digest(byte[] bytes) {
      this.bytes = bytes;
    }

    public static Digest of(String key) {
      try {
        return new Digest(
            MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8)));
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform has SHA-256", e);
      }
    }

    /** Parses the hexadecimal form. */
    public static Digest parse(String text) {
      return new Digest(HexFormat.of().parseHex(text));
    }

    /** Compares in constant time. */
    @Override
    public boolean equals(Object other) {
      return other instanceof Digest digest && MessageDigest.isEqual(bytes, digest.bytes);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
      return HexFormat.of().formatHex(bytes);
    }
  }

  /**
   * Creates the set. Without keys and users, clients need no login.
   *
   * @param full keys that permit everything; they are named key-1, key-2 and so on
   * @param entries further keys with their permissions
   * @param users whether there are users, which makes a login necessary even without keys
   * @param tokenSecret empty for none
   */
  ApiKeys(List<String> full, List<KeyEntry> entries, boolean users, String tokenSecret) {
    this.tokenSecret = TokenSecret.of(tokenSecret);
    this.users = users;
    this.unnamed = full.size();
    this.salt = full.isEmpty() && entries.isEmpty() ? "" : Salt.OF_PROCESS;
    for (int i = 0; i < full.size(); i++) {
      add(stripped(full.get(i)), new Principal("key-" + (i + 1), Permissions.ALL));
    }
    Principal withoutKey = Principal.ANYONE;
    for (KeyEntry entry : entries) {
      if (entry.anonymous()) {
        withoutKey = entry.principal();
      } else {
        add(entry.key(), entry.principal());
      }
    }
    anonymous = withoutKey;
  }

  private void add(String key, Principal owner) {
    Owned owned = new Owned(Digest.of(key), owner, key.length() < STRONG_CHARS);
    keys.add(owned);
    bySaltedDigest.put(Digest.of(salt + key), owner);
    byName.putIfAbsent(owner.name(), owned);
  }

  /** Strips the line end, spaces and byte order mark that a key may bring from a file. */
  public static String stripped(String key) {
    return (key.startsWith("\uFEFF") ? key.substring(1) : key).strip();
  }

  /** Whether a text can be a key: 1 to 1,024 bytes, not blank. */
  static boolean isUsable(String key) {
    return !stripped(key).isEmpty() && key.getBytes(StandardCharsets.UTF_8).length <= MAX_BYTES;
  }

  /** Returns whether clients must log in. */
  public boolean required() {
    return users || !keys.isEmpty();
  }

  /** Returns the secret with which these keys issue tokens for several brokers, if there is one. */
  public Optional<TokenSecret> tokenSecret() {
    return tokenSecret;
  }

  public int count() {
    return keys.size();
  }

  /** Returns a short digest by which the nodes of a cluster notice that their keys differ. */
  public String fingerprint() {
    List<String> all =
        keys.stream().map(one -> one.digest + " " + one.owner.permissions()).sorted().toList();
    return Digest.of(all + " " + required() + " " + anonymous.permissions())
        .toString()
        .substring(0, 8);
  }

  /** Returns the principal of a key, or empty if the key is unknown. */
  public Optional<Principal> find(String key) {
    return Optional.ofNullable(bySaltedDigest.get(Digest.of(salt + stripped(key))));
  }

  /** Returns the digest of the key with this name, if there is one. */
  public Optional<Digest> digest(String name) {
    return Optional.ofNullable(byName.get(name)).map(Owned::digest);
  }

  /**
   * Returns the key with this name. The name of an unnamed key is only its place in a list, so all
   * other unnamed keys follow it.
   */
  public List<Secret> secrets(String name) {
    Stream<Owned> others =
        UNNAMED.matcher(name).matches()
            ? keys.stream().takeWhile(one -> UNNAMED.matcher(one.owner().name()).matches())
            : Stream.empty();
    return Stream.concat(Stream.ofNullable(byName.get(name)), others)
        .distinct()
        .map(one -> new Secret(one.digest().toString(), one.isShort()))
        .toList();
  }

  /** Returns whether a name is only a key's place in the list of keys that permit everything. */
  public boolean isUnnamed(String name) {
    return keys.stream().limit(unnamed).anyMatch(one -> one.owner().name().equals(name));
  }

  /** Returns the principals of all keys. */
  public List<Principal> all() {
    return keys.stream().map(Owned::owner).toList();
  }

  /**
   * Validates the name of a new key.
   *
   * @throws BlipException.InvalidRequest if the name is malformed or reserved
   */
  public static void checkName(String name) {
    if (!KeyEntry.isFree(name)) {
      throw new BlipException.InvalidRequest(
          "an API key's name must be 1 to 64 letters, digits, \".\", \"_\" and \"-\","
              + " and must not be anyone, nobody, or key- followed by a number");
    }
  }

  /** Returns the principal of clients without a key. */
  public Principal anonymous() {
    return anonymous;
  }

  /** Returns the principal with this name, if there is one. */
  public Optional<Principal> named(String name) {
    return Optional.ofNullable(byName.get(name))
        .map(Owned::owner)
        .or(() -> Optional.of(anonymous).filter(one -> one.name().equals(name)));
  }

  @Override
  public String toString() {
    return keys.size() + " API keys" + (tokenSecret.isPresent() ? " and a token secret" : "");
  }

  /** Drawn on first use, so that a broker without keys starts no random generator. */
  private static final class Salt {
    static final String OF_PROCESS = UUID.randomUUID().toString();
  }
}
