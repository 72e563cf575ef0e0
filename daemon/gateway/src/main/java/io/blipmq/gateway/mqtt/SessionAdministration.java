package io.blipmq.gateway.mqtt;

import io.blipmq.core.admin.ClientSearch;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.gateway.connection.MqttAdministration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Lists and ends the gateway's MQTT sessions. Any thread.
 *
 * @param context throws until the protocol is open
 */
record SessionAdministration(Supplier<MqttContext> context) implements MqttAdministration {
  @Override
  public List<KeptSession> sessions(ClientSearch search, String after, int most) {
    return context.get().store().list(search, after, most);
  }

  @Override
  public List<KeptSession> sessionsOf(String client) {
    return context.get().store().listOf(client);
  }

  @Override
  public boolean endSession(String client, RecordedListener ended) {
    return context.get().sessions().drop(client, ended);
  }
}
