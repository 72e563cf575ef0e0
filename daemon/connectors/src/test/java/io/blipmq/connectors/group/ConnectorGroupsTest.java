package io.blipmq.connectors.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ConnectorGroupsTest {
  private static final SubscribeOptions OPTIONS = SubscribeOptions.group("g");
  private static final GroupSettings DEFAULTS =
      GroupSettings.unchanged().withMaxRetries(77).withRetryBackoffMax(Duration.ofHours(1));

  private final BlipMQ broker = BlipMQ.open();

  @AfterEach
  void close() {
    broker.close();
  }

  private GroupSettings join(SubscribeOptions options) {
    ConnectorGroups.join(broker, "t", options, DEFAULTS).close();
    return broker.topics().groupSettings("t", "g");
  }

  @Test
  void aNewGroupGetsTheDefaultsWhereTheOptionsHaveNone() {
    GroupSettings settings = join(OPTIONS.withMaxRetries(5));
    assertThat(settings.maxRetries()).contains(5);
    assertThat(settings.retryBackoffMax()).contains(Duration.ofHours(1));
    assertThat(settings.maxLostWorkers()).contains(0);
  }

  @Test
  void anExistingGroupGetsOnlyAMissingBackoffLimit() {
    broker.subscribe("t", OPTIONS.withMaxRetries(5)).close();
    GroupSettings settings = join(OPTIONS);
    assertThat(settings.maxRetries()).contains(5);
    assertThat(settings.retryBackoffMax()).contains(Duration.ofHours(1));
  }

  @Test
  void anOperatorsSettingsStayButLostWorkersNeverCount() {
    broker.subscribe("t", OPTIONS).close();
    var own = GroupSettings.unchanged().withRetryBackoffMax(Duration.ofHours(2));
    broker.topics().alterGroup("t", "g", own.withMaxLostWorkers(3));
    GroupSettings settings = join(OPTIONS);
    assertThat(settings.retryBackoffMax()).contains(Duration.ofHours(2));
    assertThat(settings.maxLostWorkers()).contains(0);
  }
}
