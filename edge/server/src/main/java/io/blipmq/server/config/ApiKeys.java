package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The API keys that the broker accepts, and what who has one may do. Holds digests, so that neither
 * a message nor a dump of this object shows a key, and compares all of them in constant time. Any
 * thread.
 */
public final class ApiKeys {
  private static final int MAX_BYTES = 1_024;

  private final List<Owned> keys = new ArrayList<>();
  private final Principal anonymous;
  private final boolean users;

  /** A key, and who has it. */
  private record Owned(Digest digest, Principal owner) {}

  /** The SHA-256 of a key. Its text is in hexadecimal digits. */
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

    /** The one of that text. */
    public static Digest parse(String text) {
      return new Digest(HexFormat.of().parseHex(text));
    }

    /** Takes as long whatever is different. */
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
   * The given keys; none means that no key is asked for.
   *
   * @param full those that may do everything; they are called key-1, key-2, …
   * @param entries further ones, with what they may do
   * @param users whether there are users, and so a login is required even without any key
   */
  ApiKeys(List<String> full, List<KeyEntry> entries, boolean users) {
    this.users = users;
    for (int i = 0; i < full.size(); i++) {
      keys.add(
          new Owned(
              Digest.of(stripped(full.get(i))), new Principal("key-" + (i + 1), Permissions.ALL)));
    }
    Principal withoutKey = Principal.ANYONE;
    for (KeyEntry entry : entries) {
      if (entry.anonymous()) {
        withoutKey = entry.principal();
      } else {
        keys.add(new Owned(Digest.of(entry.key()), entry.principal()));
      }
    }
    anonymous = withoutKey;
  }

  /** A key without the line end, spaces or byte order mark that come with it from a file. */
  public static String stripped(String key) {
    return (key.startsWith("\uFEFF") ? key.substring(1) : key).strip();
  }

  /** Whether a text can be a key: 1 to 1,024 bytes, not blank. */
  static boolean isUsable(String key) {
    return !stripped(key).isEmpty() && key.getBytes(StandardCharsets.UTF_8).length <= MAX_BYTES;
  }

  /** Whether clients must show a key. */
  public boolean required() {
    return users || !keys.isEmpty();
  }

  /** How many there are. */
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

  /** Who has that key; empty if nobody. */
  public Optional<Principal> find(String key) {
    Digest offered = Digest.of(stripped(key));
    Optional<Principal> found = Optional.empty();
    for (Owned one : keys) {
      found = one.digest.equals(offered) ? Optional.of(one.owner) : found;
    }
    return found;
  }

  /** Who has one. */
  public List<Principal> all() {
    return keys.stream().map(Owned::owner).toList();
  }

  /**
   * Refuses a name that a key can't have.
   *
   * @throws BlipException.InvalidRequest if it is none, or the broker calls others so
   */
  public static void checkName(String name) {
    if (!KeyEntry.isFree(name)) {
      throw new BlipException.InvalidRequest(
          "an API key's name must be 1 to 64 letters, digits, \".\", \"_\" and \"-\","
              + " and must not be anyone, nobody, or key- followed by a number");
    }
  }

  /** Who comes without a key, where none is asked for. */
  public Principal anonymous() {
    return anonymous;
  }

  /** Who has that name; empty if nobody. */
  public Optional<Principal> named(String name) {
    return Stream.concat(keys.stream().map(one -> one.owner), Stream.of(anonymous))
        .filter(one -> one.name().equals(name))
        .findFirst();
  }

  @Override
  public String toString() {
    return keys.size() + " API keys";
  }
}
