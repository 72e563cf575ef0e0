package io.blipmq.examples;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Settlement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** An embedded broker whose messages survive a restart of the program. */
final class EmbeddedWithJournal {
  private EmbeddedWithJournal() {}

  public static void main(String[] args) throws InterruptedException, IOException {
    Path folder = args.length > 0 ? Path.of(args[0]) : Files.createTempDirectory("blipmq-example");
    EmbeddedOptions options = EmbeddedOptions.journaled(folder);

    System.out.println("-- first run");
    try (BlipMQ blip = BlipMQ.open(options);
        Consumer mailer = blip.topic("mails").subscribe("mailer")) {
      Confirmation confirmation = blip.topic("mails").publish("welcome, ann");
      System.out.println("confirmed, and worth: " + confirmation.durability());
      blip.topic("mails").publish("welcome, bob");

      Delivery first = mailer.receive();
      System.out.println("sent: " + first.text());
      mailer.settle(new Settlement.Accept(List.of(first))).join(); // settled, and on disk
    }

    System.out.println("-- second run");
    try (BlipMQ blip = BlipMQ.open(options);
        Consumer mailer = blip.topic("mails").subscribe("mailer")) {
      System.out.println("sent: " + mailer.receive().text());
    }
  }
}
