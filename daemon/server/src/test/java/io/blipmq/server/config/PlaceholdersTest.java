package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A text that stands for a key or a path never becomes one. */
final class PlaceholdersTest {
  @TempDir Path folder;

  private ServerConfig load(String name, String text) throws Exception {
    Path file = Files.writeString(folder.resolve(name), text);
    return ServerConfig.load(Optional.of(file), Map.of(), Map.of());
  }

  private static ServerConfig environment(String name, String value) throws Exception {
    return ServerConfig.load(Optional.empty(), Map.of(name, value), Map.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "${BROKER_KEY}", "${KEY:-x}", "prod-${key}", "$BROKER_KEY", "$(KEY)", "%KEY%",
        "{{ .Values.key }}", "<no value>", "PASTE-YOUR-KEY", "null", "\"\"", "[]"
      })
  void aPlaceholderIsNoKey(String text) {
    assertThatThrownBy(() -> load("a.toml", "[auth]\nallowed_api_keys = ['good', '" + text + "']"))
        .hasMessageContaining("a.toml:2", "BLIPMQ_AUTH_ALLOWED_API_KEYS")
        .hasMessageNotContaining(text);
    assertThatThrownBy(() -> load("b.toml", "[[auth.key]]\nname = 'a'\nkey = '" + text + "'"))
        .hasMessageContaining("BLIPMQ_AUTH_KEYS");
    assertThatThrownBy(() -> environment("BLIPMQ_ALLOWED_API_KEYS", "good," + text))
        .isInstanceOf(ConfigException.class);
    assertThatThrownBy(() -> environment("BLIPMQ_AUTH_KEYS", "name=a;key=" + text + ";watch"))
        .isInstanceOf(ConfigException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"${DATA}/wal", "$HOME/wal", "%APPDATA%/wal", "~/wal", "~"})
  void aPlaceholderIsNoPath(String text) {
    assertThatThrownBy(() -> load("a.toml", "[wal]\ndirectory = '" + text + "'"))
        .hasMessageContaining("a.toml:2", "wal.directory", "does not expand");
    assertThatThrownBy(() ->
            environment("BLIPMQ_SERVER_LISTENERS", "mqtt+tls://127.0.0.1:0?client_ca=" + text))
        .hasMessageContaining("does not expand");
  }

  @Test
  void keysPathsAndTopicsMayContainSuchCharacters() throws Exception {
    ServerConfig config =
        load(
            "a.toml",
            """
            [wal]
            directory = './~/wal'
            [auth]
            allowed_api_keys = ['$x7{a}~%Q%', '~/9f3', 'YWJj==']
            [[auth.key]]
            name = 'none'
            key = 'k'
            subscribe = ['$SYS/#', '~/state']
            """);

    assertThat(config.keys().count()).isEqualTo(4);
  }

  @Test
  void aForgottenDashInYamlDoesNotMergeTwoKeys() {
    String yaml =
        """
        auth:
          key:
            - name: operator
              key: one
              manage: true
              name: sensor
              key: two
        """;

    assertThatThrownBy(() -> load("a.yaml", yaml)).hasMessageContaining("a field twice");
  }
}
