// A job queue. Each job goes to one free worker of a group, and is retried if it fails. After too
// many failures it becomes a dead letter, which is resent once the cause is fixed.

import io.blipmq.api.*;

/** The options of all consumers in the group "workers". */
static final SubscribeOptions WORKERS =
    SubscribeOptions.group("workers")
        .withMaxRetries(2)
        .withRetryBackoff(Duration.ofMillis(5))
        .withAckDeadline(Duration.ofMinutes(1));

void main(String[] args) throws InterruptedException {
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:");
      Consumer worker = blip.subscribe("jobs", WORKERS);
      Consumer deadLetters =
          blip.subscribe(
              "$dlq/jobs/workers", SubscribeOptions.unnamed().from(new StartPosition.Earliest()))) {
    Topic jobs = blip.topic("jobs");
    jobs.publish("mail to ann");
    jobs.publish("mail to nobody");

    IO.println("-- the mail server does not know nobody");
    work(worker, 4, false);

    Delivery dead = deadLetters.receive();
    IO.println(
        "put aside: %s, after %s attempts"
            .formatted(dead.text(), dead.headers().get("blip-dead-attempts").orElse("?")));

    IO.println("-- now it does");
    IO.println("sent back: " + blip.topics().resendDeadLetters("jobs", "workers"));
    work(worker, 1, true);
  }
}

/** Takes the given number of deliveries, including retries. */
void work(Consumer worker, int count, boolean knowsNobody) throws InterruptedException {
  for (int i = 0; i < count; i++) {
    Delivery job = worker.receive();
    boolean done = knowsNobody || !job.text().endsWith("nobody");
    IO.println("attempt %d: %s %s".formatted(job.attempt(), job.text(), done ? "done" : "failed"));
    if (done) {
      worker.ack(job);
    } else {
      worker.nack(job); // retried after a backoff that grows each time
    }
  }
}
