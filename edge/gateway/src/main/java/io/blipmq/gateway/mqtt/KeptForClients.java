package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.subscription.ConsumerState.RecordedListener;
import io.blipmq.gateway.connection.MqttAdministration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Shows and ends what the gateway's MQTT keeps. Any thread.
 *
 * @param context throws until the protocol is open
 */
record KeptForClients(Supplier<MqttContext> context) implements MqttAdministration {
  @Override
  public List<KeptSession> sessions(String after, int most) {
    return context.get().store().list(after, most);
  }

  @Override
  public boolean endSession(String client, RecordedListener ended) {
    return context.get().sessions().drop(client, ended);
  }

  @Override
  public Iterable<Map.Entry<String, Message>> retained(String filter, String after) {
    return () -> context.get().retained().kept(filter, after);
  }

  @Override
  public boolean forget(String topic, Message message, MessageLog.AppendListener stored) {
    return context.get().retained().forget(topic, message, stored);
  }
}
