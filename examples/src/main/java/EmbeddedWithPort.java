// A broker with a journal inside the program, which devices, the console and the command line reach
// on a port. Runs until it is stopped. Arguments: the port and the journal's folder.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException {
  var port = BrokerSettings.defaults().withListen(args.length > 0 ? args[0] : "7878");
  var journal = EmbeddedOptions.journaled(Path.of(args.length > 1 ? args[1] : "data"));
  try (BlipMQ broker = BlipMQ.open(journal, port);
      Consumer readings = broker.subscribe("sensors/#", SubscribeOptions.group("monitor"))) {
    IO.println("http://localhost:" + broker.port().orElseThrow() + "/console/");
    while (true) {
      Delivery reading = readings.receive();
      IO.println(reading.topic() + ": " + reading.text());
      readings.ack(reading);
    }
  }
}
