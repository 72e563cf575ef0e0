// A topic that keeps its last day, and readers that start in the past.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException {
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
    blip.topics()
        .create(
            "sensor",
            TopicOptions.defaults().withRetention(new Retention(0, 0, Duration.ofDays(1))));

    Topic sensor = blip.topic("sensor");
    Instant now = Instant.now();
    for (int hoursAgo : new int[] {4, 3, 2, 1}) {
      // The default is the time of publishing; this example pretends to have run for hours.
      Instant created = now.minus(Duration.ofHours(hoursAgo));
      sensor.publish(
          Message.builder("measured " + hoursAgo + " hours ago")
              .createdMillis(created.toEpochMilli())
              .build());
    }

    Instant since = now.minus(Duration.ofMinutes(150));
    try (Consumer reader =
        sensor.subscribe(SubscribeOptions.unnamed().from(new StartPosition.Time(since)))) {
      IO.println("since two and a half hours:");
      print(reader, 2);

      reader.seek(new StartPosition.Earliest()).join(); // back to the beginning
      IO.println("from the beginning:");
      print(reader, 4);
    }
  }
}

void print(Consumer reader, int count) throws InterruptedException {
  for (int i = 0; i < count; i++) {
    Delivery delivery = reader.receive();
    IO.println("  offset " + delivery.offset() + ": " + delivery.text());
    reader.ack(delivery);
  }
}
