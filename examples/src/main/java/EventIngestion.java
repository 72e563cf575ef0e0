// Logs and CI events arrive by HTTP, metrics by MQTT, all on the daemon's one port and without a
// BlipMQ library. One reader gets everything, another only the errors.

import io.blipmq.api.*;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

void main(String[] args) throws InterruptedException, IOException, MqttException {
  String daemon = URI.create(args.length > 0 ? args[0] : "blip://localhost:7878").getAuthority();
  SubscribeOptions fromNow = SubscribeOptions.unnamed().from(new StartPosition.Latest());
  try (BlipMQ blip = BlipMQ.connect(daemon);
      Consumer archive = blip.subscribe("ops/#", fromNow);
      Consumer onCall = blip.subscribe("ops/#", fromNow.withFilter("header.level == 'error'"))) {
    // A log shipper sends a batch, one message a line.
    String lines =
        """
        {"payload": "checkout started", "headers": {"level": "info"}}
        {"payload": "card declined", "headers": {"level": "error"}}
        """;
    post(daemon, "ops/logs", lines, "Content-Type", "application/x-ndjson");
    print("archive", archive);
    print("archive", archive);
    print("on call", onCall);

    // A pipeline or a serverless function sends one event.
    post(daemon, "ops/ci", "build 412 failed", "Blipmq-Header-Level", "error");
    print("archive", archive);
    print("on call", onCall);

    // An agent reports a metric.
    try (MqttClient agent = new MqttClient("tcp://" + daemon, "web-1", new MemoryPersistence())) {
      agent.connect();
      agent.publish("ops/metrics/load", "0.73".getBytes(StandardCharsets.UTF_8), 1, false);
      agent.disconnect();
    }
    print("archive", archive);
  }
}

void post(String daemon, String topic, String body, String... headers)
    throws IOException, InterruptedException {
  String path = "/api/v1/topics/" + topic.replace("/", "%2F") + "/messages";
  HttpRequest request =
      HttpRequest.newBuilder(URI.create("http://" + daemon + path))
          .headers(headers)
          .POST(HttpRequest.BodyPublishers.ofString(body))
          .build();
  try (HttpClient http = HttpClient.newHttpClient()) {
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException("not published: " + response.body());
    }
  }
}

void print(String who, Consumer consumer) throws InterruptedException {
  Delivery delivery = consumer.receive();
  IO.println(who + ", " + delivery.topic() + ": " + delivery.text());
  consumer.ack(delivery);
}
