package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Configurations as people type them and as other programs write them. */
final class AsTypedTest {
  @TempDir Path folder;

  private ServerConfig yaml(String text) throws Exception {
    Path file = Files.writeString(folder.resolve("a.yaml"), text.replace("~", "\n"));
    return ServerConfig.load(Optional.of(file), Map.of(), Map.of());
  }

  private static String value(ServerConfig config, String key) {
    return config.settings().stream()
        .filter(one -> one.key().equals(key))
        .findFirst()
        .orElseThrow()
        .value();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "wal:~  enabled: False | wal.enabled | false",
        "wal:~  enabled: no | wal.enabled | false",
        "console:~  read_only: 'TRUE' | console.read_only | true",
        "server:~  port: \"7900\" | server.port | 7900",
        "server:~#  port: 7900~log: | server.port | 7878",
        "---~# nothing yet~ | server.port | 7878",
        "log:~  level: DEBUG | log.level | \"debug\"",
        "queues:~  overflow_policy: drop-new | queues.overflow_policy | \"drop_new\"",
        "wal:~  fsync_policy: None | wal.fsync_policy | \"none\"",
        "http:~  allowed_origins: https://App.example/ | http.allowed_origins |"
            + " [\"https://app.example\"]",
        "wal:~  max_bytes: 10GB | wal.max_bytes | 10737418240",
        "wal:~  max_bytes: 1.073741824e+09 | wal.max_bytes | 1073741824",
        "wal:~  history_age_ms: 2 days | wal.history_age_ms | 172800000",
        "wal:~  history_age_ms: 1h30m | wal.history_age_ms | 5400000",
      })
  void takesUsualYaml(String text, String key, String expected) throws Exception {
    assertThat(value(yaml(text), key)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"7900\r", " 7900 ", "\"7900\"", "'7900'"})
  void takesVariablesAsAFileOfThemHasThem(String text) throws Exception {
    assertThat(
            value(
                ServerConfig.load(Optional.empty(), Map.of("PORT", text), Map.of()), "server.port"))
        .isEqualTo("7900");
  }

  @ParameterizedTest
  @CsvSource({"a.toml, UTF-16LE", "a.toml, UTF-8", "a.yaml, UTF-16LE", "a.yaml, UTF-16BE"})
  void takesFilesFromWindows(String name, String charset) throws Exception {
    String text = "\uFEFF# Küche\r\nport" + (name.endsWith("toml") ? " = " : ": ") + "7900\r\n";
    Path file = Files.writeString(folder.resolve(name), text, Charset.forName(charset));
    assertThat(value(ServerConfig.load(Optional.of(file), Map.of(), Map.of()), "server.port"))
        .isEqualTo("7900");
  }

  @Test
  void namesTheCauseOfAnAmbiguousUnit() {
    assertThatThrownBy(() -> yaml("wal:~  history_age_ms: 5M"))
        .hasMessageContaining("minutes or months");
  }

  @Test
  void namesANoBreakSpace() {
    assertThatThrownBy(() -> yaml("server:~  port:\u00a07900"))
        .hasMessageContaining("no-break space");
    assertThatThrownBy(() -> yaml("server:~  port:\u00a07900~  bind_addr: localhost"))
        .hasMessageContaining("no-break space");
  }

  @Test
  void ignoresTheLineEndOfAKey() throws Exception {
    ApiKeys keys = yaml("auth:~  key:~    - name: a~      key: |~        s3cret~").keys();
    assertThat(keys.find("s3cret")).isPresent();
    assertThat(keys.find("s3cret\r\n")).isPresent();
    assertThat(keys.find("s3cre")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "auth: s3cret",
        "auth:~  allowed_api_keys: s3cret",
        "auth:~  s3cret: true",
        "auth:~  user:~    - name: a~      password: s3cret",
        "auth:~  user:~    - name: a~      password_hash: s3cret",
        "connectors:~  bridge:~    - name: a~      url: blip://a~      api_key: [s3cret]",
        "connectors:~  webhook:~    - name: a~      topic: t~      url: https://a.example~     "
            + " secret: s3cret",
      })
  void neverPrintsASecret(String text) {
    assertThatThrownBy(() -> yaml(text))
        .isInstanceOf(ConfigException.class)
        .hasMessageNotContaining("s3cret");
  }
}
