package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One {@code [[auth.jwt]]} table: which tokens it applies to, and what it grants them.
 *
 * @param audience the claim that names this broker
 * @param require the further claims that a token must have
 */
public record JwtEntry(
    JwtIssuer issuer,
    Claim audience,
    List<Claim> require,
    List<ClaimTemplate> publish,
    List<ClaimTemplate> subscribe,
    List<ClaimTemplate> groups,
    boolean watch,
    boolean manage,
    LoginPolicy policy) {
  static final String EXPECTED =
      "[[auth.jwt]] tables with issuer, audience, require, publish, subscribe and groups, or a list"
          + " of strings like"
          + " \"issuer=https://login.example;audience=blipmq;subscribe=users/{sub}/#\" (in the"
          + " environment, separated by commas)";

  /** A value that the claim with this path must have or contain. */
  public record Claim(String path, String value) {}

  static JwtEntry of(EntryFields fields) {
    JwtIssuer issuer = JwtIssuer.of(fields);
    var audience =
        new Claim(fields.text("audience_claim").orElse("aud"), fields.requiredText("audience"));
    if (audience.path.isBlank()
        || (audience.value.isBlank() && fields.get("audience").isPresent())) {
      fields.problem("audience and audience_claim must not be empty");
    }
    List<Claim> require = new ArrayList<>();
    fields.get("require").ifPresent(raw -> require(fields, "", raw, require));
    return new JwtEntry(
        issuer,
        audience,
        List.copyOf(require),
        templates(fields, "publish", ClaimTemplate::ofTopics),
        templates(fields, "subscribe", ClaimTemplate::ofTopics),
        templates(fields, "groups", ClaimTemplate::ofGroups),
        fields.truth("watch"),
        fields.truth("manage"),
        fields.policy());
  }

  /** Collects required claims. TOML makes nested tables of a name with dots and without quotes. */
  private static void require(EntryFields fields, String path, RawValue raw, List<Claim> into) {
    boolean named = !path.isEmpty();
    switch (raw) {
      case RawValue.Table table when !table.members().isEmpty() ->
          table
              .members()
              .forEach(
                  (name, value) -> require(fields, named ? path + "." + name : name, value, into));
      case RawValue.Items(var values) when !values.isEmpty() ->
          values.forEach(value -> require(fields, path, value, into));
      case RawValue.Text(var text) when named -> into.add(new Claim(path, text));
      case RawValue.Whole(var number) when named -> into.add(new Claim(path, number.toString()));
      case RawValue.Truth(var truth) when named -> into.add(new Claim(path, String.valueOf(truth)));
      case RawValue.Text(var text) when text.indexOf('=') > 0 -> {
        String[] parts = text.split("=", 2);
        into.add(new Claim(parts[0].strip(), parts[1].strip()));
      }
      default ->
          fields.problem(
              "require: expected claims with their values, like { \"realm_access.roles\" ="
                  + " \"customer\" } or \"realm_access.roles=customer\"");
    }
  }

  private static List<ClaimTemplate> templates(
      EntryFields fields, String field, Function<String, ClaimTemplate> parse) {
    List<ClaimTemplate> templates = new ArrayList<>();
    for (String text : fields.texts(field)) {
      try {
        templates.add(parse.apply(text));
      } catch (BlipException.InvalidRequest e) {
        fields.problem(
            "%s: \"%s\": %s"
                .formatted(
                    field, Printable.of(text), Printable.of(String.valueOf(e.getMessage()))));
      }
    }
    return List.copyOf(templates);
  }

  /** Returns what must be the same on all nodes of a cluster. The paths of files may differ. */
  public String rules() {
    return List.of(issuer.name(), audience, require, publish, subscribe, groups, watch, manage)
        + policy.suffix()
        + issuer.subjectClaim().orElse("")
        + issuer.secrets().stream()
            .map(secret -> ApiKeys.Digest.of(secret.text()).toString())
            .sorted()
            .collect(Collectors.joining());
  }
}
