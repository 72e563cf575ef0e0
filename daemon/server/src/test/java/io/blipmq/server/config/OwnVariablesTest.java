package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Variables that begin with BLIPMQ_: read, left to others, or a mistake. */
final class OwnVariablesTest {
  private static ServerConfig load(Map<String, String> environment) throws ConfigException {
    return Origins.forgotten(ServerConfig.load(Optional.empty(), environment, Map.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "BIND_ADDR,127.0.0.2",
    "PORT,7001",
    "METRICS_ADDR,127.0.0.2",
    "METRICS_PORT,7001",
    "WAL_PATH,other",
    "FSYNC_POLICY,none",
    "MAX_RETRIES,7",
    "RETRY_BACKOFF_MS,7",
    "ALLOWED_API_KEYS,k",
  })
  void shortNamesAreReadWithThePrefixToo(String name, String value) throws Exception {
    String set = load(Map.of("BLIPMQ_" + name, value)).toString();

    assertThat(set).isEqualTo(load(Map.of(name, value)).toString());
    assertThat(set).isNotEqualTo(load(Map.of()).toString());
  }

  @Test
  void theOneWithThePrefixWins() throws Exception {
    assertThat(load(Map.of("PORT", "7001", "BLIPMQ_PORT", "7002")).gateway().address().getPort())
        .isEqualTo(7002);
  }

  @ParameterizedTest
  @CsvSource({
    "BLIPMQ_WAL_DIR, BLIPMQ_WAL_DIRECTORY",
    "BLIPMQ_CLUSTER_NDOES, BLIPMQ_CLUSTER_NODES",
  })
  void unknownKeysOfATableStopTheStart(String name, String meant) {
    assertThatThrownBy(() -> load(Map.of(name, "x")))
        .isInstanceOf(ConfigException.class)
        .hasMessage("environment " + name + ": no such key; the closest known key is " + meant);
  }

  @ParameterizedTest
  @CsvSource({
    "BLIPMQ_PROT, the closest known key is BLIPMQ_PORT",
    "BLIPMQ_API_KEYS, the closest known key is BLIPMQ_ALLOWED_API_KEYS",
    "BLIPMQ_LOGLEVEL, the closest known key is BLIPMQ_LOG_LEVEL",
    "BLIPMQ_CLUSTER_NAME, the closest known key is BLIPMQ_CLUSTER_NODE",
    "BLIPMQ_TEAM, docs/configuration.md lists all keys",
  })
  void otherUnknownOnesGetAWarning(String name, String advice) throws Exception {
    assertThat(load(Map.of(name, "x")).warnings())
        .containsExactly("environment " + name + ": no such key; " + advice);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BLIPMQ_ADDR=broker:7878",
        "BLIPMQ_API_KEY=k",
        "BLIPMQ_HEAP=2g",
        "BLIPMQ_JAVA_OPTS=-Xint",
        "BLIPMQ_CONFIG=a.toml",
        "BLIPMQ_URL=blip://broker:7878",
        "BLIPMQ_VERSION=0.1.0",
        "BLIPMQ_ANYTHING=",
        "BLIPMQ_SERVICE_HOST=10.0.0.1",
        "BLIPMQ_SERVICE_PORT=7878",
        "BLIPMQ_SERVICE_PORT_METRICS=9090",
        "BLIPMQ_PORT=tcp://10.0.0.1:7878",
        "BLIPMQ_PORT_7878_TCP=tcp://10.0.0.1:7878",
        "BLIPMQ_PORT_7878_TCP_PROTO=tcp",
        "BLIPMQ_PORT_7878_TCP_PORT=7878",
        "BLIPMQ_PORT_7878_TCP_ADDR=10.0.0.1",
        "BLIPMQ_SERVER_PORT=tcp://10.0.0.1:7878",
        "METRICS_PORT=tcp://10.0.0.1:80",
        "METRICS_PORT=udp://[fd00::1]:8125",
        "BLIPMQ_METRICS_SERVICE_HOST=10.0.0.1",
      })
  void thoseOfOthersAreLeftAlone(String variable) throws Exception {
    int equals = variable.indexOf('=');

    assertThat(
            load(Map.of(variable.substring(0, equals), variable.substring(equals + 1))).toString())
        .isEqualTo(load(Map.of()).toString());
  }
}
