// A game room in which each player has a queue: a group with one consumer. A player who reconnects
// receives the missed events in order. A chat works the same way.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException {
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
    Topic room = blip.topic("room/7");
    try (Consumer bob = room.subscribe("bob")) {
      try (Consumer ann = room.subscribe("ann")) {
        room.publish("the game begins");
        show("ann", ann, 1);
        show("bob", bob, 1);
      }
      // Ann's train is in a tunnel.
      room.publish("bob climbs the tower");
      room.publish("bob finds a key");
      show("bob", bob, 2);
      try (Consumer ann = room.subscribe("ann")) {
        show("ann", ann, 2);
      }
    }
  }
}

void show(String player, Consumer queue, int count) throws InterruptedException {
  for (int i = 0; i < count; i++) {
    Delivery event = queue.receive();
    IO.println(player + " sees: " + event.text());
    queue.ack(event);
  }
}
