package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The table of keys, and that each of them is read wherever it may be set. */
final class ConfigKeysTest {
  /** A value for each key that is not its default, as TOML writes it. */
  private static final Map<String, String> OTHERS =
      Map.ofEntries(
          Map.entry("server.bind_addr", "\"127.0.0.2\""),
          Map.entry("server.allow_public_without_keys", "true"),
          Map.entry("metrics.enabled", "false"),
          Map.entry("metrics.bind_addr", "\"127.0.0.3\""),
          Map.entry("wal.enabled", "false"),
          Map.entry("wal.directory", "\"other\""),
          Map.entry("wal.fsync_policy", "\"none\""),
          Map.entry("wal.recovery", "\"strict\""),
          Map.entry("wal.segment_size_bytes", "2097152"),
          Map.entry("wal.max_bytes", "1073741824"),
          Map.entry("wal.history_percent", "20"),
          Map.entry("mqtt.max_topic_aliases", "0"),
          Map.entry("queues.overflow_policy", "\"fail\""),
          Map.entry("queues.memory_limit_bytes", "2097152"),
          Map.entry("queues.auto_create_topics", "false"),
          Map.entry("queues.history_in_memory", "false"),
          Map.entry("delivery.record_qos0_offsets", "false"),
          Map.entry("queues.evict_unread_topics", "true"),
          Map.entry("delivery.dead_letters", "\"discard\""),
          Map.entry("auth.allowed_api_keys", "[\"k\"]"),
          Map.entry("auth.keys", "[\"name=n;key=other\"]"),
          Map.entry(
              "auth.users", "[\"name=n;password_hash=" + Passwords.ANNA.split(":", 2)[1] + "\"]"),
          Map.entry("auth.jwt", "[\"issuer=https://login.example;audience=a\"]"),
          Map.entry("auth.password_file", "\"src/test/resources/only-a-comment.txt\""),
          Map.entry("auth.certificate.publish", "[\"fleet/a\"]"),
          Map.entry("auth.certificate.subscribe", "[\"fleet/a\"]"),
          Map.entry("auth.certificate.groups", "[\"fleet-*\"]"),
          Map.entry("auth.certificate.add_sender", "true"),
          Map.entry("auth.token_secret", "\"exactly-thirty-two-bytes-of-text\""),
          Map.entry("auth.acl_file", "\"src/test/resources/only-a-comment.txt\""),
          Map.entry("mqtt.queue_qos0_messages", "true"),
          Map.entry("mqtt.pace_shared_subscriptions", "false"),
          Map.entry("mqtt.strict_pacing", "true"),
          Map.entry("delivery.new_groups_start", "\"latest\""),
          Map.entry("http.allowed_origins", "[\"https://app.example\"]"),
          Map.entry("http.allowed_hosts", "[\"broker.example\"]"),
          Map.entry("http.max_body_bytes", "2097152"),
          Map.entry("http.max_buffered_bytes", "2097152"),
          Map.entry("console.enabled", "false"),
          Map.entry("console.read_only", "true"),
          Map.entry("console.payloads", "false"),
          Map.entry("server.listeners", "[\"jsonlines://127.0.0.1:7000\"]"),
          Map.entry("tls.certificates", "[\"cert.pem\"]"),
          Map.entry("tls.keys", "[\"key.pem\"]"),
          Map.entry("tls.client_ca", "\"ca.pem\""),
          Map.entry("tls.ciphers", "[\"ECDHE-RSA-AES128-SHA256\"]"),
          Map.entry("tls.required", "true"),
          Map.entry("cluster.node", "\"n1\""),
          Map.entry("cluster.nodes", "[\"n2=127.0.0.1:7900\"]"),
          Map.entry("cluster.advertise", "\"broker.example:7878\""),
          Map.entry("cluster.relay", "false"),
          Map.entry("redis.exact", "false"),
          Map.entry("cluster.secret", "\"thirty-two-bytes-that-nodes-share\""),
          Map.entry("cluster.accepted_secret", "\"thirty-two-bytes-that-come-later\""),
          Map.entry("cluster.allow_unauthenticated_nodes", "true"),
          Map.entry("redis.drain_on_stop", "false"),
          Map.entry("redis.master_name", "\"other\""),
          Map.entry("server.trusted_proxies", "[\"10.0.0.0/8\"]"),
          Map.entry("cluster.tls_ca", "\"nodes.pem\""),
          Map.entry("connectors.bridges", "[\"name=b;url=mqtt://a.example;out=up\"]"),
          Map.entry(
              "connectors.webhooks",
              "[\"name=w;topic=t;url=https://a.example;secret=whsec_"
                  + "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\"]"),
          Map.entry("log.level", "\"debug\""),
          Map.entry("log.format", "\"json\""));

  /** A node of a cluster: without it, most of that table has nothing to say. */
  private static final Map<String, String> NODE =
      Map.of(
          "BLIPMQ_CLUSTER_NODE", "n2",
          "BLIPMQ_CLUSTER_NODES", "n1=127.0.0.1:7901,n2=127.0.0.1:7902",
          "BLIPMQ_TLS_CERTIFICATES", "cert.pem",
          "BLIPMQ_TLS_KEYS", "key.pem");

  private static final String OTHER_NUMBER = "200";

  @TempDir Path folder;

  static List<ConfigKey<?>> keys() {
    return ConfigKeys.all();
  }

  @Test
  void holdsEveryNameOnce() {
    Set<String> names = new HashSet<>();
    for (ConfigKey<?> key : ConfigKeys.all()) {
      assertThat(key.paths()).startsWith(key.path()).allMatch(names::add);
      assertThat(key.environmentNames()).startsWith(key.environmentName()).allMatch(names::add);
      assertThat(key.doc()).endsWith(".");
    }
  }

  @Test
  void hasTheShortNamesThatArePromised() {
    assertThat(ConfigKeys.all().stream().map(ConfigKey::shortEnvironmentName))
        .contains(
            "BIND_ADDR",
            "PORT",
            "METRICS_ADDR",
            "METRICS_PORT",
            "WAL_PATH",
            "FSYNC_POLICY",
            "MAX_RETRIES",
            "RETRY_BACKOFF_MS",
            "ALLOWED_API_KEYS");
  }

  @ParameterizedTest
  @MethodSource("keys")
  void readsEachKeyFromFilesAndEnvironment(ConfigKey<?> key) throws Exception {
    String value = OTHERS.getOrDefault(key.path(), OTHER_NUMBER);
    String plain = value.replaceAll("[\\[\\]\"]", "");
    Map<String, String> with = new HashMap<>(key.table().equals("cluster") ? NODE : Map.of());
    if (key.path().startsWith(ConfigKeys.AUTH_CERTIFICATE)) {
      with.put(
          "BLIPMQ_SERVER_LISTENERS",
          "auto+tls://127.0.0.1:0?client_ca=a&certificate_login=subject");
    }
    String defaults = summary(Optional.empty(), with);
    with.remove(key.environmentName());
    String toml = "[%s]\n%s = %s\n".formatted(key.table(), key.name(), value);
    String yaml = "%s:\n  %s: %s\n".formatted(key.table(), key.name(), value);
    Map<String, String> environment = new HashMap<>(with);
    environment.put(key.environmentName(), plain);
    String set = summary(file("a.toml", toml), with);

    if (!key.equals(ConfigKeys.ALLOW_PUBLIC_WITHOUT_KEYS)) {
      assertThat(set).isNotEqualTo(defaults);
    }
    assertThat(summary(file("a.yaml", yaml), with)).isEqualTo(set);
    assertThat(summary(Optional.empty(), environment)).isEqualTo(set);
    if (!key.flatName().isEmpty()) {
      assertThat(summary(file("b.toml", key.flatName() + " = " + value), Map.of())).isEqualTo(set);
      assertThat(summary(Optional.empty(), Map.of(key.shortEnvironmentName(), plain)))
          .isEqualTo(set);
    }
  }

  @Test
  void readsASecondNameLikeTheFirst() throws Exception {
    String set = summary(Optional.empty(), Map.of("BLIPMQ_WAL_DIRECTORY", "other"));

    assertThat(summary(file("a.toml", "[wal]\npath = \"other\""), Map.of())).isEqualTo(set);
    assertThat(summary(file("a.yaml", "wal:\n  path: other\n"), Map.of())).isEqualTo(set);
    assertThat(summary(Optional.empty(), Map.of("BLIPMQ_WAL_PATH", "other"))).isEqualTo(set);
  }

  private static String summary(Optional<Path> file, Map<String, String> environment)
      throws ConfigException {
    return Origins.forgotten(ServerConfig.load(file, environment, Map.of())).toString();
  }

  private Optional<Path> file(String name, String text) throws Exception {
    return Optional.of(Files.writeString(folder.resolve(name), text));
  }
}
