package io.blipmq.server.jwt;

import static io.blipmq.server.jwt.SignedToken.refused;

import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.server.config.ClaimTemplate;
import io.blipmq.server.config.JwtEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The claims of a verified token, and the permissions that they give.
 *
 * <p>A path has dots between the names of nested claims, and a name may have dots too: {@code
 * kubernetes.io.namespace} is {@code namespace} in {@code kubernetes.io}. A path that fits a token
 * in several ways finds nothing, so that no claim can pose as another.
 */
record TokenClaims(Map<String, Object> json) {
  /** The claims that list their values with spaces between them [RFC 8693 4.2]. */
  private static final Set<String> WORD_LISTS = Set.of("scope", "scp");

  private static final Pattern SUBJECT = Pattern.compile("[^\\p{Cc}\\p{Cs}]{1,255}");

  /** Returns whether a claim has the value, or is a list that has it. */
  boolean has(JwtEntry.Claim wanted) {
    return words(wanted.path(), values(wanted.path()).stream()).anyMatch(wanted.value()::equals);
  }

  /** Returns all that the tables grant to a token with these claims. */
  Permissions permissions(List<JwtEntry> tables) {
    return Permissions.of(
            filled(tables, JwtEntry::publish, one -> one.topics(this::values)),
            filled(tables, JwtEntry::subscribe, one -> one.topics(this::values)),
            tables.stream().anyMatch(JwtEntry::manage))
        .withPolicy(
            tables.stream().map(JwtEntry::policy).reduce(LoginPolicy.NONE, LoginPolicy::merge))
        .withWatch(tables.stream().anyMatch(JwtEntry::watch))
        .withGroups(filled(tables, JwtEntry::groups, one -> one.groups(this::values)));
  }

  /** Returns the names of the claims for lack of which a pattern of the tables grants nothing. */
  List<String> unusable(List<JwtEntry> tables) {
    return tables.stream()
        .flatMap(table -> Stream.of(table.publish(), table.subscribe(), table.groups()))
        .flatMap(List::stream)
        .flatMap(template -> template.unusable(this::values))
        .distinct()
        .toList();
  }

  /** Returns every value that {@link #has} could find, as {@code PATH=VALUE}. */
  List<String> pairs() {
    return pairs("", json).toList();
  }

  private static Stream<String> pairs(String prefix, Map<?, ?> object) {
    return object.entrySet().stream()
        .flatMap(claim -> {
          String path = prefix + claim.getKey();
          return claim.getValue() instanceof Map<?, ?> inner
              ? pairs(path + ".", inner)
              : words(path, texts(claim.getValue())).map(value -> path + "=" + value);
        });
  }

  private static Stream<String> words(String path, Stream<String> values) {
    return WORD_LISTS.contains(path)
        ? values.flatMap(one -> Arrays.stream(one.split(" ")))
        : values;
  }

  private static Stream<String> texts(@Nullable Object claim) {
    return (claim instanceof List<?> list ? list.stream() : Stream.ofNullable(claim))
        .flatMap(one -> Optional.ofNullable(one).flatMap(TokenClaims::text).stream());
  }

  private static <T> List<T> filled(
      List<JwtEntry> tables,
      Function<JwtEntry, List<ClaimTemplate>> field,
      Function<ClaimTemplate, List<T>> fill) {
    return tables.stream()
        .flatMap(table -> field.apply(table).stream())
        .distinct()
        .flatMap(template -> fill.apply(template).stream())
        .toList();
  }

  /**
   * Returns who holds the token: its {@code sub}, or else {@code CLAIM=VALUE} for the fallback. No
   * {@code sub} may have that form, so a user cannot pose as a service.
   */
  String subject(Optional<String> fallback) {
    if (json.get("sub") == null && fallback.isPresent()) {
      String claim = fallback.get();
      return claim + "=" + printable(claim, "sub or " + claim);
    }
    String subject = printable("sub", "sub");
    if (fallback.isPresent() && subject.startsWith(fallback.get() + "=")) {
      throw refused(
          "the token's subject (sub) begins with %s=, which is reserved for tokens without one"
              .formatted(fallback.get()));
    }
    return subject;
  }

  private String printable(String path, String named) {
    return find(path)
        .flatMap(TokenClaims::text)
        .filter(SUBJECT.asMatchPredicate())
        .orElseThrow(() ->
            refused("the token has no subject (" + named + ") of 1 to 255 printable characters"));
  }

  /** Returns a claim's value, or the values of a list. */
  private List<String> values(String path) {
    return find(path).stream().flatMap(TokenClaims::texts).toList();
  }

  private static Optional<String> text(Object value) {
    return value instanceof String || value instanceof Long || value instanceof Boolean
        ? Optional.of(value.toString())
        : Optional.empty();
  }

  private Optional<Object> find(String path) {
    List<Object> found = new ArrayList<>();
    collect(json, path, found);
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  private static void collect(Map<?, ?> object, String path, List<Object> found) {
    Object whole = object.get(path);
    if (whole != null) {
      found.add(whole);
    }
    for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
      if (object.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
        collect(inner, path.substring(dot + 1), found);
      }
    }
  }
}
