// An embedded broker whose messages survive a restart of the program.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException, IOException {
  Path folder = args.length > 0 ? Path.of(args[0]) : Files.createTempDirectory("blipmq-example");
  EmbeddedOptions options = EmbeddedOptions.journaled(folder);

  IO.println("-- first run");
  try (BlipMQ blip = BlipMQ.open(options);
      Consumer mailer = blip.topic("mails").subscribe("mailer")) {
    Confirmation confirmation = blip.topic("mails").publish("welcome, ann");
    IO.println("confirmed, and worth: " + confirmation.durability());
    blip.topic("mails").publish("welcome, bob");

    Delivery first = mailer.receive();
    IO.println("sent: " + first.text());
    mailer.settle(new Settlement.Accept(List.of(first))).join(); // settled, and on disk
  }

  IO.println("-- second run");
  try (BlipMQ blip = BlipMQ.open(options);
      Consumer mailer = blip.topic("mails").subscribe("mailer")) {
    IO.println("sent: " + mailer.receive().text());
  }
}
