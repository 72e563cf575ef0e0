package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class BrokerSettingsTest {
  @Test
  void aSettingThatOnlyAGroupCanHaveIsRefusedAsADefault() {
    BrokerSettings settings = BrokerSettings.defaults();
    assertThatThrownBy(() -> settings.withGroups(GroupSettings.jobs()))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("keep_leases");
    assertThat(settings.withGroups(GroupSettings.defaults()).groups())
        .isEqualTo(GroupSettings.defaults());
  }
}
