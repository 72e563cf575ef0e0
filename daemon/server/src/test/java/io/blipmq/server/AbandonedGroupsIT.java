package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.port.Environment;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A start with another configuration names the groups that connectors no longer read. */
final class AbandonedGroupsIT {
  private static final String WEBHOOK =
      "name=crm;url=http://127.0.0.1:1/;secret=whsec_Y2hlY2tjaGVja2NoZWNrY2hlY2tjaGVja2NoZWNr;topic=";

  @AutoClose
  private final Broker broker =
      Broker.open(BrokerConfig.defaults(1 << 24), Optional.empty(), Environment.system());

  private final BlipMQ bus = new EmbeddedBroker(broker);

  /** Starts and stops a webhook, or none, and returns the remedies for unused groups. */
  private List<String> start(String topic) throws Exception {
    return start(broker, topic);
  }

  private static List<String> start(Broker broker, String topic) throws Exception {
    Map<String, String> variables =
        topic.isEmpty() ? Map.of() : Map.of("BLIPMQ_CONNECTORS_WEBHOOKS", WEBHOOK + topic);
    ServerConfig config = ServerConfig.load(Optional.empty(), variables, Map.of());
    List<Finding> found = new ArrayList<>();
    try (Connectors connectors = Connectors.start(config.connectors(), broker)) {
      connectors.run(found::add);
    }
    return found.stream()
        .filter(one -> one.code().equals("connector-group-unused"))
        .map(Finding::remedy)
        .toList();
  }

  @Test
  void aRemovedWebhooksGroupIsNamedUntilItIsDeleted() throws Exception {
    assertThat(start("t")).isEmpty();
    assertThat(start("")).singleElement().asString().endsWith("blipmq unsub t --group webhook-crm");
    assertThat(start("t")).isEmpty();
    assertThat(start("other")).singleElement().asString().contains("unsub t ");

    bus.topics().deleteGroup("t", "webhook-crm");
    bus.subscribe("t", "webhook-crm").close();
    assertThat(start("other")).isEmpty();
    assertThat(broker.table(AbandonedGroups.TABLE).entries()).hasSize(1);
  }

  @Test
  void aNameAloneProvesNothing() throws Exception {
    bus.subscribe("orders/#", "bridge-cloud").close();
    assertThat(start("")).isEmpty();
  }

  /** The sample was written with {@code -Dblipmq.fixture=write}; see {@link StoredStateIT}. */
  @Test
  void aStoredNoteOfVersion1IsUnderstood(@TempDir Path temp) throws Exception {
    Path sample = Path.of("src/test/resources/stored-connector-groups-1");
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(sample)) {
      try (Broker writer = open(temp.resolve("written"))) {
        start(writer, "t");
      }
      SampleBroker.copySegments(temp.resolve("written"), sample);
    }
    SampleBroker.copySegments(sample, temp.resolve("copy"));
    try (Broker stored = open(temp.resolve("copy"))) {
      assertThat(start(stored, ""))
          .containsExactly(
              "Restore the webhook crm, or delete the group with its backlog:"
                  + " blipmq unsub t --group webhook-crm");
    }
  }

  private static Broker open(Path folder) throws Exception {
    Journal journal = Journal.open(JournalConfig.of(folder, FsyncPolicy.parse("none")));
    return Broker.open(BrokerConfig.defaults(1 << 24), Optional.of(journal), Environment.system());
  }

  @Test
  void aWebhooksGroupFollowsItsConfiguredFilter() throws Exception {
    start("t;filter=key=='eu'");
    start("t;filter=key=='us'");
    assertThat(bus.topics().groupSettings("t", "webhook-crm").filter()).contains("key=='us'");
    start("t");
    assertThat(bus.topics().groupSettings("t", "webhook-crm").filter()).isEmpty();
  }
}
