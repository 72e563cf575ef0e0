// A slow consumer that may fall two messages behind. The publisher chooses what happens then: it
// waits, it waits with a timeout, or it is refused at once.

import io.blipmq.api.*;

static final SubscribeOptions SLOW =
    SubscribeOptions.group("slow").withCapacity(2).withOverflow(OverflowPolicy.BLOCK);

void main() throws InterruptedException {
  try (BlipMQ blip = BlipMQ.open()) {
    waiting(blip);
    waitingForAWhile(blip);
    toldAtOnce(blip);
  }
}

void waiting(BlipMQ blip) throws InterruptedException {
  IO.println("-- publish() waits for room");
  Topic topic = blip.topic("waiting");
  try (Consumer reader = topic.subscribe(SLOW)) {
    Thread publisher = Thread.startVirtualThread(() -> publishFive(topic));
    for (int i = 0; i < 5; i++) {
      IO.println("got " + reader.receive().text());
    }
    publisher.join();
  }
}

void publishFive(Topic topic) {
  try {
    for (int i = 1; i <= 5; i++) {
      topic.publish("message " + i);
    }
  } catch (InterruptedException stopped) {
    Thread.currentThread().interrupt();
  }
}

void waitingForAWhile(BlipMQ blip) throws InterruptedException {
  IO.println("-- with a deadline it gives up");
  PublishOptions options = PublishOptions.defaults().withDeadline(Duration.ofMillis(50));
  Topic topic = blip.topic("for a while", options);
  try (Consumer reader = topic.subscribe(SLOW)) {
    for (int i = 1; i <= 3; i++) {
      try {
        topic.publish("message " + i);
        IO.println("published message " + i);
      } catch (BlipException.QueueFull full) {
        IO.println("message " + i + ": " + full.code().text());
      }
    }
    IO.println("got " + reader.receive().text());
  }
}

void toldAtOnce(BlipMQ blip) throws InterruptedException {
  IO.println("-- tryPublish() says so at once");
  Topic topic = blip.topic("at once");
  try (Consumer reader = topic.subscribe(SLOW)) {
    for (int i = 1; i <= 3; i++) {
      String result =
          switch (topic.tryPublish(Message.of("message " + i))) {
            case PublishResult.Accepted(var confirmation) -> "offset " + confirmation.offset();
            case PublishResult.Refused refused -> refused.code().text();
          };
      IO.println("message " + i + ": " + result);
    }
    IO.println("got " + reader.receive().text());
  }
}
