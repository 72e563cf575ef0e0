package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** The files of a release that others read: dashboard, alerts, examples for containers. */
final class ReleaseFilesSystemTest {
  private static final Path FILES = Path.of("../../distribution");
  private static final Pattern METRIC = Pattern.compile("\\b(blipmq|jvm|process)_[a-z_]+");

  @TempDir Path folder;

  @Test
  void dashboardAndAlertsUseMetricsThatTheBrokerHas() throws Exception {
    String dashboard = Files.readString(FILES.resolve("monitoring/grafana.json"));
    String alerts = Files.readString(FILES.resolve("monitoring/alerts.yaml"));
    assertThat(new JsonMapper().readTree(dashboard).get("panels")).isNotEmpty();

    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ broker = daemon.client()) {
      broker.topic("orders").subscribe("billing").close();
      Set<String> known = metrics(get("http://127.0.0.1:%d/metrics".formatted(daemon.httpPort())));
      // Only a node of a cluster has these; StatusPagesTest holds the docs to what it shows.
      metrics(Files.readString(Path.of("../../docs/monitoring.md"))).stream()
          .filter(name -> name.startsWith("blipmq_cluster_"))
          .forEach(known::add);
      assertThat(known).containsAll(metrics(dashboard)).containsAll(metrics(alerts));
    }
  }

  private static Set<String> metrics(String text) {
    Set<String> names = new TreeSet<>();
    Matcher matcher = METRIC.matcher(text);
    while (matcher.find()) {
      names.add(matcher.group());
    }
    return names;
  }

  private static String get(String address) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(address)).build();
      return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  @Test
  void prometheusTakesTheAlerts() throws Exception {
    assumeTrue(
        Programs.exists("promtool", "--version"), "no promtool: Debian has it in prometheus");
    String test = FILES.resolve("monitoring/alerts-test.yaml").toString();
    assertThat(Running.of(folder, "promtool", "test", "rules", test).output()).contains("SUCCESS");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../docs/install.md",
        "../docs/internals/packaging.md",
        "examples/compose.yaml",
        "examples/kubernetes.yaml",
        "examples/kubernetes-cluster.yaml"
      })
  void filesAndImagesAreNamedAsTheBuildNamesThem(String file) throws Exception {
    Matcher version =
        Pattern.compile("<version>(.*)</version>")
            .matcher(Files.readString(FILES.resolve("pom.xml")));
    assertThat(version.find()).isTrue();
    Pattern name = Pattern.compile("blipmq[-_:](\\d+\\.\\d+\\.\\d+([-~]SNAPSHOT)?)");

    assertThat(name.matcher(Files.readString(FILES.resolve(file))).results())
        .isNotEmpty()
        .allSatisfy(found ->
            assertThat(found.group(1))
                .isEqualTo(
                    found.group().contains("_")
                        ? version.group(1).replace('-', '~')
                        : version.group(1)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"compose.yaml", "kubernetes.yaml", "kubernetes-cluster.yaml"})
  void examplesForContainersAreYaml(String name) throws Exception {
    YAMLMapper yaml = new YAMLMapper();
    try (MappingIterator<JsonNode> documents =
        yaml.readerFor(JsonNode.class).readValues(FILES.resolve("examples").resolve(name))) {
      assertThat(documents.readAll()).isNotEmpty().allMatch(JsonNode::isObject);
    }
  }
}
