package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A variable is no key, even if it contains a character that separates values. */
final class RequiredVariablesTest {
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"${BROKER_KEY:?}", "${BROKER_KEY?unset}", "${KEY:?missing, set it}"})
  void aVariableWithAnErrorTextIsNoKey(String text) throws Exception {
    Path file =
        Files.writeString(folder.resolve("a.toml"), "[auth]\nallowed_api_keys = ['" + text + "']");

    assertThatThrownBy(() -> ServerConfig.load(Optional.of(file), Map.of(), Map.of()))
        .hasMessageContaining("does not expand");
    assertThatThrownBy(() ->
            ServerConfig.load(Optional.empty(), Map.of("BLIPMQ_ALLOWED_API_KEYS", text), Map.of()))
        .hasMessageContaining("does not expand");
  }
}
