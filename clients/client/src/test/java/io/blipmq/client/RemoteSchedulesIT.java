package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What schedules do beyond their contract when the broker is remote. */
class RemoteSchedulesIT {
  private static final Map<String, Permissions> KEYS =
      Map.of(
          "worker", Permissions.of(List.of("#"), List.of("#"), false),
          "admin", Permissions.of(List.of("jobs"), List.of(), true));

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

  private static Schedule to(String topic) {
    return Schedule.of("s", "@yearly", topic, Message.of("secret"));
  }

  private static BlipMQ connect(Gateway gateway, String key) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + gateway.port()).withApiKey(key));
  }

  @Test
  void aScheduleGivesNoKeyMoreThanItMay() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (Broker broker =
            Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), Environment.system());
        Gateway gateway =
            Gateway.start(GatewayConfig.on(address).withEventLoops(1), broker, new Keys());
        BlipMQ worker = connect(gateway, "worker");
        BlipMQ admin = connect(gateway, "admin")) {
      assertThat(admin.schedules().declare(to("jobs"))).isTrue();

      for (Runnable forbidden :
          List.<Runnable>of(
              () -> admin.schedules().declare(to("other")),
              () -> worker.schedules().declare(to("jobs")),
              () -> worker.schedules().delete("s"),
              () -> worker.schedules().find("s"),
              () -> worker.schedules().list())) {
        assertThatThrownBy(forbidden::run).isInstanceOf(BlipException.NotPermitted.class);
      }
      ScheduleStatus seen = admin.schedules().list().getFirst();
      assertThat(seen.messageHidden()).isTrue();
      assertThat(seen.schedule().message().size()).isZero();
      assertThat(broker.schedules().find("s").orElseThrow().schedule()).isEqualTo(to("jobs"));
    }
  }
}
