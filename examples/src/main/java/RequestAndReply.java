// Request and reply: a thermometer is asked for its temperature. It could also be an MQTT 5 device,
// which has the same two headers as properties.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException {
  Map<String, String> rooms = Map.of("kitchen", "21.5", "cellar", "14.0");
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:");
      Consumer questions = blip.topic("thermometer").subscribe("thermometers");
      Requester requester = blip.requester()) {
    Listening thermometer =
        questions.listen(
            ForkJoinPool.commonPool(),
            question -> {
              String temperature = rooms.getOrDefault(question.text(), "no such room");
              blip.reply(question, Message.of(temperature)).join();
            });
    for (String room : new String[] {"kitchen", "cellar", "garage"}) {
      String answer =
          requester.request("thermometer", Message.of(room), Duration.ofSeconds(10)).text();
      IO.println(room + ": " + answer);
    }
    // Without a responder, the request times out.
    thermometer.close();
    try {
      requester.request("thermometer", Message.of("kitchen"), Duration.ofMillis(100));
    } catch (BlipException.TimedOut e) {
      IO.println(e.getMessage());
    }
  }
}
