package io.blipmq.bench;

import static io.blipmq.bench.WebSocketEncoder.MASK;

import java.io.IOException;
import java.nio.ByteBuffer;

/** MQTT over WebSocket at QoS 0, with one masked frame for each packet, as a browser sends them. */
final class WebSocketDialect extends MqttDialect {
  WebSocketDialect(Plan plan) {
    super(plan);
    requireQos0("MQTT over WebSocket");
  }

  @Override
  void greet(LoadConnection loadConnection) throws IOException {
    loadConnection.beginHttp(
        WebSocketEncoder.upgrade(plan().target(), "/mqtt", "Sec-WebSocket-Protocol: mqtt\r\n"));
  }

  @Override
  void open(LoadConnection loadConnection, int index) throws IOException {
    loadConnection.awaitStream();
    super.open(loadConnection, index);
  }

  @Override
  byte[] frame(byte[] packet) {
    return WebSocketEncoder.frame(WebSocketEncoder.BINARY, packet);
  }

  @Override
  void stamp(ByteBuffer packets, int payload, long sentNanos, long id) {
    super.stamp(packets, payload, sentNanos ^ MASK, id ^ MASK);
  }
}
