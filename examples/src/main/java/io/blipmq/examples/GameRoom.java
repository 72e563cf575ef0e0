package io.blipmq.examples;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Topic;

/**
 * A game room in which each player has a queue: a group with one consumer. A player who reconnects
 * receives the missed events in order. A chat works the same way.
 */
final class GameRoom {
  private GameRoom() {}

  public static void main(String[] args) throws InterruptedException {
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

  private static void show(String player, Consumer queue, int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      Delivery event = queue.receive();
      System.out.println(player + " sees: " + event.text());
      queue.ack(event);
    }
  }
}
