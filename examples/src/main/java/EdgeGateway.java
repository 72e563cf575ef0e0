// A gateway that works offline. Readings wait in its own journal, even across a restart, until a
// bridge reaches the cloud; commands come back the same way. A daemon plays the cloud. For an MQTT
// broker there, use Remote.Mqtt.at(host, port).

import io.blipmq.api.*;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;

void main(String[] args) throws InterruptedException, IOException {
  String address = args.length > 0 ? args[0] : "blip://localhost:7878";
  EmbeddedOptions journal = EmbeddedOptions.journaled(Files.createTempDirectory("blipmq-example"));

  try (BlipMQ gateway = BlipMQ.open(journal);
      Bridge bridge = bridge(gateway, "blip://localhost:1")) { // no broker listens there
    gateway.topic("farm/readings/soil").publish("31% at noon");
    gateway.topic("farm/readings/soil").publish("24% at dusk");
    IO.println("two readings stored; online: " + bridge.stats().connected());
  }

  SubscribeOptions fromNow = SubscribeOptions.unnamed().from(new StartPosition.Latest());
  try (BlipMQ cloud = BlipMQ.connect(address);
      Consumer readings = cloud.subscribe("farm/readings/#", fromNow);
      BlipMQ gateway = BlipMQ.open(journal);
      Consumer pump = gateway.topic("farm/commands/pump").subscribe("pump");
      Bridge bridge = bridge(gateway, address)) {
    print("cloud", readings);
    print("cloud", readings);
    cloud.topic("farm/commands/pump").publish("water for 10 minutes");
    print("pump", pump);
    IO.println("refused on the way: " + bridge.stats().refused());
  }
}

Bridge bridge(BlipMQ gateway, String cloud) {
  Remote remote = new Remote.Blip(ConnectOptions.to(cloud));
  List<String> out = List.of("farm/readings/#");
  List<String> in = List.of("farm/commands/#");
  return Bridge.start(gateway, new BridgeOptions("farm", remote, out, in));
}

void print(String who, Consumer consumer) throws InterruptedException {
  Delivery delivery = consumer.receive();
  IO.println(who + " got: " + delivery.text());
  consumer.ack(delivery);
}
