/*
 * The examples as a modular program. Brokers and codecs are found at run time. The module is open,
 * so that codecs can access its records.
 */
open module io.blipmq.examples {
  requires io.blipmq.api;
  requires io.blipmq.connectors;
  requires java.net.http;
  requires java.sql;
  requires jdk.httpserver;
  requires org.eclipse.paho.client.mqttv3;
  requires static org.jspecify;
}
