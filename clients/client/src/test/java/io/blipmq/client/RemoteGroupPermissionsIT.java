package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.GroupPattern;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A login uses only its own groups over the native protocol, even on a topic that all may read. */
final class RemoteGroupPermissionsIT {
  private static final Duration LONG = Duration.ofSeconds(50);
  private static final List<GroupPattern> OWN = List.of(GroupPattern.of("acme-*"));
  private static final Map<String, Permissions> KEYS =
      Map.of(
          "root", Permissions.ALL,
          "acme", Permissions.of(List.of(), List.of("jobs/#", "$dlq/#"), false).withGroups(OWN),
          "lead", Permissions.of(List.of(), List.of("jobs"), true).withGroups(OWN));

  private static final class Keys implements Authenticator {
    @Override
    public boolean required() {
      return true;
    }

    @Override
    public Optional<Principal> authenticate(String apiKey) {
      return Optional.ofNullable(KEYS.get(apiKey)).map(allowed -> new Principal(apiKey, allowed));
    }
  }

  private Broker broker;
  private Gateway gateway;
  private BlipMQ root;
  private BlipMQ acme;
  private BlipMQ lead;

  @BeforeEach
  void start() throws IOException {
    broker = Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), Environment.system());
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    gateway = Gateway.start(GatewayConfig.on(address), broker, new Keys());
    root = connect("root");
    acme = connect("acme");
    lead = connect("lead");
    root.subscribe("jobs", "globex-1").close();
    acme.subscribe("jobs", "acme-1").close();
  }

  @AfterEach
  void stop() {
    List.of(lead, acme, root).forEach(BlipMQ::close);
    gateway.close();
    broker.close();
  }

  private BlipMQ connect(String key) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + gateway.port()).withApiKey(key));
  }

  private static void refused(ThrowingCallable... calls) {
    for (ThrowingCallable call : calls) {
      assertThatThrownBy(call)
          .isInstanceOf(BlipException.NotPermitted.class)
          .hasMessageContaining("may not use the group");
    }
  }

  @Test
  void joinsShowsAndChangesOnlyItsOwnGroups() {
    Admin admin = acme.admin();
    refused(
        () -> acme.subscribe("jobs", "globex-1"),
        () -> acme.subscribe("jobs/#", "globex-new"),
        () -> admin.seek("jobs", "globex-1", new StartPosition.Latest()),
        () -> admin.previewSeek("jobs", "globex-1", new StartPosition.Latest()),
        () -> admin.groupSettings("jobs", "globex-1"),
        () -> admin.alterGroup("jobs", "globex-1", GroupSettings.defaults()),
        () -> lead.admin().pause("jobs", "globex-1"),
        () -> lead.topics().deleteGroup("jobs", "globex-1"),
        () -> lead.admin().discardDeadLetters("jobs", "globex-1", DeadLetterSelection.all()));
    admin.seek("jobs", "acme-1", new StartPosition.Latest());
  }

  @Test
  void listsAndDeletesOnlyItsOwnGroups() {
    root.subscribe("other", "acme-1").close();
    acme.subscribe("jobs", "acme-2").close();
    Admin admin = acme.admin();
    assertThat(admin.groups("", "", 9))
        .map(one -> one.pattern() + " " + one.name())
        .containsExactly("jobs acme-1", "jobs acme-2");
    assertThat(admin.groups("jobs", "acme-1", 9))
        .map(SubscriptionStats::name)
        .containsOnly("acme-2");
    refused(() -> admin.deleteGroup("jobs", "globex-1"));
    assertThatThrownBy(() -> admin.deleteGroup("other", "acme-1"))
        .isInstanceOf(BlipException.NotPermitted.class);

    admin.deleteGroup("jobs", "acme-1");

    assertThat(root.admin().groups("", "", 9))
        .map(one -> one.pattern() + " " + one.name())
        .containsExactly("jobs acme-2", "jobs globex-1", "other acme-1");
  }

  @Test
  void seesAndCancelsAJobOnlyInItsOwnGroups() throws InterruptedException {
    String id = root.enqueue("jobs", Message.of("job")).id();
    try (Consumer other = root.subscribe("jobs", "globex-1")) {
      var ignored = other.receive(LONG).orElseThrow();
      await().until(() -> state(root, id, "") == JobStatus.State.RUNNING);

      assertThat(state(acme, id, "")).isEqualTo(JobStatus.State.WAITING);
      refused(
          () -> state(acme, id, "globex-1"),
          () -> acme.admin().cancelJob("jobs", id, "globex-1"),
          () -> acme.admin().retryJob("jobs", id, "globex-1"));
      assertThatThrownBy(() -> acme.admin().cancelJob("jobs", id, ""))
          .isInstanceOf(BlipException.NotPermitted.class)
          .hasMessageNotContaining("globex");
      acme.admin().cancelJob("jobs", id, "acme-1");
      assertThat(state(acme, id, "")).isEqualTo(JobStatus.State.DROPPED);
      assertThat(state(root, id, "globex-1")).isEqualTo(JobStatus.State.RUNNING);
    }
  }

  private static JobStatus.State state(BlipMQ client, String id, String group) {
    return client.admin().jobStatus("jobs", id, group).state();
  }

  @Test
  void readsOnlyTheDeadLettersOfItsOwnGroups() {
    for (String letters : List.of("$dlq/jobs/globex-1", "$dlq/#")) {
      assertThatThrownBy(() -> acme.subscribe(letters))
          .hasMessageContaining("may not read the dead letters");
    }
    acme.subscribe("$dlq/+/acme-1").close();
  }
}
