package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.HostPort;
import io.blipmq.gateway.connection.auth.TokenSecret;
import io.blipmq.gateway.connection.config.AddressRange;
import java.math.BigInteger;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The values that a key accepts, and their syntax. Immutable.
 *
 * @param expected describes them for messages and the manual: {@code an integer from 1 to 9}
 * @param ofFile converts a value from a file; empty if it is invalid
 * @param ofText converts text from the environment or the command line; empty if it is invalid
 * @param show formats a value as TOML
 * @param secret whether values must not be shown
 */
record KeyType<T>(
    String expected,
    Function<RawValue, Optional<T>> ofFile,
    Function<String, Optional<T>> ofText,
    Function<T, String> show,
    boolean secret) {

  static KeyType<Integer> integer(int least, int most) {
    KeyType<Long> wide = number(least, most);
    return new KeyType<>(
        wide.expected,
        raw -> wide.ofFile.apply(raw).map(Long::intValue),
        text -> wide.ofText.apply(text).map(Long::intValue),
        String::valueOf,
        false);
  }

  static KeyType<Long> number(long least, long most) {
    Function<BigInteger, Optional<Long>> bounded =
        value ->
            value.compareTo(BigInteger.valueOf(least)) < 0
                    || value.compareTo(BigInteger.valueOf(most)) > 0
                ? Optional.empty()
                : Optional.of(value.longValueExact());
    Function<String, Optional<Long>> ofText =
        text ->
            text.matches("-?[0-9]{1,19}") ? bounded.apply(new BigInteger(text)) : Optional.empty();
    return new KeyType<>(
        "an integer from " + least + " to " + most,
        raw ->
            switch (raw) {
              case RawValue.Whole(var value) -> bounded.apply(value);
              case RawValue.Text(var text) -> ofText.apply(text.strip());
              default -> Optional.empty();
            },
        ofText,
        String::valueOf,
        false);
  }

  static KeyType<Boolean> truth() {
    return new KeyType<>(
        "true or false",
        RawValue::truth,
        text -> new RawValue.Text(text).truth(),
        String::valueOf,
        false);
  }

  /** One of an enum's constants, in any case, and with hyphens or underscores. */
  static <E extends Enum<E>> KeyType<E> oneOf(Class<E> type) {
    List<E> all = List.of(type.getEnumConstants());
    String expected =
        all.stream().map(e -> '"' + lower(e) + '"').collect(Collectors.joining(" or "));
    return text(
        expected,
        text ->
            all.stream()
                .filter(e -> e.name().equalsIgnoreCase(text.strip().replace('-', '_')))
                .findFirst(),
        KeyType::lower);
  }

  static KeyType<HostPort> address() {
    return text(
        "an address like \"127.0.0.1:7878\", \"localhost\" or \"[::1]:7878\", with a port from 0 to"
            + " 65535",
        HostPort::parse,
        HostPort::toString);
  }

  static KeyType<Path> folder() {
    return text("the path of a folder", KeyType::path, Path::toString);
  }

  static KeyType<FsyncPolicy> fsyncPolicy() {
    return text(
        "\"always\", \"every_n:N\" (N from 1), \"interval_ms:T\" (T from 1 to 3600000) or"
            + " \"none\"",
        KeyType::policy,
        FsyncPolicy::toString);
  }

  static KeyType<Path> file() {
    return text("the path of a file", KeyType::path, Path::toString);
  }

  /** A list of files, separated by commas in the environment. */
  static KeyType<List<Path>> files() {
    return list("a list of file paths", KeyType::path);
  }

  /** Listeners, as tables or as texts. */
  static KeyType<List<ListenerText>> listeners() {
    KeyType<List<ListenerText>> texts =
        list(
            "[[listener]] tables with bind_addr (host and port), protocol ("
                + ListenerText.protocols().stream()
                    .map(name -> '"' + name + '"')
                    .collect(Collectors.joining(" or "))
                + "), tls, anonymous, ignore_unknown_logins and proxy_protocol (true or false),"
                + " client_ca, client_crl and certificate_login, or a list of strings like"
                + " \"mqtt+tls://0.0.0.0:8883\"",
            ListenerText::parse);
    return new KeyType<>(
        texts.expected,
        raw -> {
          if (!(raw instanceof RawValue.Items(var values))
              || values.stream().noneMatch(RawValue.Table.class::isInstance)) {
            return texts.ofFile.apply(raw);
          }
          return all(
              values.stream()
                  .map(value ->
                      value instanceof RawValue.Table(var line, var members)
                          ? ListenerText.of(members)
                          : Optional.<ListenerText>empty())
                  .toList());
        },
        texts.ofText,
        texts.show,
        false);
  }

  /** The name of a node of the cluster. */
  static KeyType<String> node() {
    return text(
        "a name of 1 to 64 letters, digits, dots, hyphens and underscores",
        NodeText::name,
        name -> name);
  }

  /** A name of printable ASCII characters without spaces. */
  static KeyType<String> word() {
    return text("a name without spaces", name -> matching(name, "[!-~]{1,200}"), String::valueOf);
  }

  static KeyType<List<NodeText>> nodes() {
    return list("a list of nodes like \"n1=10.0.0.1:7900\"", NodeText::parse);
  }

  private static <T> KeyType<List<T>> list(String expected, Function<String, Optional<T>> parse) {
    return new KeyType<>(
        expected + " (in the environment, separated by commas)",
        raw ->
            (raw instanceof RawValue.Text(var one) ? Optional.of(split(one)) : texts(raw))
                .flatMap(texts -> all(texts.stream().map(parse).toList())),
        text -> all(split(text).stream().map(parse).toList()),
        list ->
            list.stream()
                .map(each -> "\"" + each + '"')
                .collect(Collectors.joining(", ", "[", "]")),
        false);
  }

  private static <T> Optional<List<T>> all(List<Optional<T>> values) {
    return values.stream().allMatch(Optional::isPresent)
        ? Optional.of(values.stream().map(Optional::orElseThrow).toList())
        : Optional.empty();
  }

  /** A list of web origins; {@code *} matches any. */
  static KeyType<List<String>> origins() {
    return list(
        "a list of origins like \"https://app.example\" or \"*\"",
        text ->
            matching(
                text.toLowerCase(Locale.ROOT).replaceFirst("/$", ""),
                "\\*|[a-z][a-z0-9+.-]*://[^/?#\\s]+"));
  }

  /** A list of host names; {@code *} matches any. */
  static KeyType<List<String>> hosts() {
    return list(
        "a list of host names without a port, like \"broker.example\" or \"*\"",
        text -> matching(text, "\\*|[A-Za-z0-9._-]+"));
  }

  static KeyType<List<String>> patterns() {
    return list("a list of patterns like \"sensors/%u/#\"", AccessRule::valid);
  }

  static KeyType<List<String>> groups() {
    return list("a list of groups like \"billing\" or \"%u-*\"", GroupRule::valid);
  }

  static KeyType<List<String>> suites() {
    return list("a list of OpenSSL's or Java's names", text -> matching(text, "[ -~]+"));
  }

  static KeyType<List<AddressRange>> addressRanges() {
    return list("a list of IP addresses or ranges like \"10.0.0.0/8\"", AddressRange::parse);
  }

  private static Optional<String> matching(String text, String pattern) {
    return Optional.of(text).filter(each -> each.matches(pattern));
  }

  /** A list of secret strings, separated by commas in the environment. */
  static KeyType<List<String>> secrets() {
    return new KeyType<>(
        "a list of strings of 1 to 1024 bytes (in the environment, separated by commas)",
        raw -> texts(raw).filter(KeyType::allSecrets),
        text -> Optional.of(split(text)).filter(KeyType::allSecrets),
        list -> list.isEmpty() ? "[]" : "[" + list.size() + " not shown]",
        true);
  }

  /** The text of a {@link TokenSecret}; empty for none. */
  static KeyType<String> tokenSecret() {
    KeyType<String> plain =
        text(
            "a random string of at least " + TokenSecret.MIN_BYTES + " bytes",
            text ->
                Optional.of(ApiKeys.stripped(text)).filter(one -> TokenSecret.of(one).isPresent()),
            text -> text.isEmpty() ? "" : "not shown");
    return new KeyType<>(plain.expected, plain.ofFile, plain.ofText, plain.show, true);
  }

  private static <T> KeyType<T> text(
      String expected, Function<String, Optional<T>> parse, Function<T, String> show) {
    return new KeyType<>(
        expected,
        raw -> raw instanceof RawValue.Text(var text) ? parse.apply(text) : Optional.empty(),
        parse,
        value -> '"' + show.apply(value) + '"',
        false);
  }

  private static String lower(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static Optional<Path> path(String text) {
    try {
      return text.isBlank() || text.contains(RawValue.PEM)
          ? Optional.empty()
          : Optional.of(Path.of(text));
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  private static Optional<FsyncPolicy> policy(String text) {
    try {
      return Optional.of(FsyncPolicy.parse(text.strip().toLowerCase(Locale.ROOT)));
    } catch (BlipException.InvalidRequest e) {
      return Optional.empty();
    }
  }

  private static Optional<List<String>> texts(RawValue raw) {
    if (!(raw instanceof RawValue.Items(var values))) {
      return Optional.empty();
    }
    List<String> texts = new ArrayList<>();
    for (RawValue value : values) {
      if (!(value instanceof RawValue.Text(var text))) {
        return Optional.empty();
      }
      texts.add(text);
    }
    return Optional.of(List.copyOf(texts));
  }

  private static List<String> split(String text) {
    return Arrays.stream(text.split(",")).map(String::strip).toList();
  }

  private static boolean allSecrets(List<String> texts) {
    return texts.stream().allMatch(ApiKeys::isUsable);
  }
}
