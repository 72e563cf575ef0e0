package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Job;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The status of jobs on a real journal. */
class JobStatusTest {
  @TempDir Path folder;

  @Test
  void statusesAndResultsAreTrueAfterARestart() throws InterruptedException {
    List<String> done = new ArrayList<>();
    String dead;
    String retrying;
    String scheduled;
    SubscribeOptions group = SubscribeOptions.group("g").withRetryBackoff(Duration.ofHours(1));
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Consumer worker = blip.subscribe("t", group)) {
      dead = blip.enqueue("t", Message.of("dead")).id();
      worker.reject(worker.receive(), "no such customer");
      retrying = blip.enqueue("t", Message.of("retrying")).id();
      worker.nack(worker.receive());
      scheduled = blip.enqueue("t", Message.builder("s").delay(Duration.ofHours(1)).build()).id();
      for (int i = 0; i < 2_500; i++) {
        Message.Builder job = Message.builder("job " + i).keepResult().dedupId("job " + i);
        blip.enqueue("t", job.build());
        // A duplicate has no offset, so its id has to be searched for.
        done.add(blip.enqueue("t", job.build()).id());
        Delivery taken = worker.receive();
        blip.reply(taken, Message.of("result " + i)).join();
        worker.ack(taken);
      }
    }
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      assertThat(blip.job("t", dead).status()).hasToString("dead: no such customer");
      assertThat(blip.job("t", retrying).status().state()).isEqualTo(State.RETRYING);
      assertThat(blip.job("t", scheduled).status().state()).isEqualTo(State.SCHEDULED);
      for (int i = 0; i < done.size(); i += 7) {
        assertThat(blip.job("t", done.get(i)).status().result().map(Message::text))
            .hasValue("result " + i);
      }
    }
  }

  @Test
  void aReplyDoesNotReplaceTheResultOfAnotherQueuesJob() throws InterruptedException {
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Consumer invoices = blip.subscribe("invoices", SubscribeOptions.group("g"));
        Consumer mail = blip.subscribe("mail", SubscribeOptions.group("g"))) {
      Job job = blip.enqueue("invoices", Message.builder("invoice").keepResult().build());
      Delivery invoice = invoices.receive();
      finish(blip, invoices, invoice);
      Message copy = Message.builder("mail").headers(invoice.headers()).build();
      for (Message sent :
          List.of(
              copy,
              copy.toBuilder().qos(QoS.AT_MOST_ONCE).build(),
              copy.toBuilder().delay(Duration.ofMillis(1)).build())) {
        blip.topic("mail").publish(sent);
        finish(blip, mail, mail.receive());
        assertThat(job.status().result().map(Message::text)).hasValue("result of invoice");
      }

      for (Message request :
          List.of(
              copy.toBuilder().header(Requester.RESPONSE_TOPIC, "results/device-7").build(),
              copy.toBuilder().header(Requester.CORRELATION_DATA, "request-1").build())) {
        blip.topic("mail").publish(request);
        Delivery taken = mail.receive();
        assertThat(taken.headers()).isEqualTo(request.headers());
        mail.ack(taken);
      }
    }
  }

  @Test
  void jobsWithForwardedHeadersHaveTheirOwnResults() throws InterruptedException {
    try (BlipMQ blip = BlipMQ.open();
        Consumer worker = blip.subscribe("t", SubscribeOptions.group("g"))) {
      List<Job> jobs = new ArrayList<>();
      Message fromPackage = Message.builder("0").dedupId("blip-auto-1f").keepResult().build();
      blip.topic("t").publish(KeptResults.addressed("t", fromPackage));
      jobs.add(blip.job("t", "0:0"));
      Delivery parent = worker.receive();
      finish(blip, worker, parent);
      for (String part : List.of("1", "2")) {
        jobs.add(blip.enqueue("t", Message.builder(part).headers(parent.headers()).build()));
        assertThat(jobs.getLast().id()).startsWith("0-" + part + "-");
        finish(blip, worker, worker.receive());
      }
      assertThat(jobs)
          .extracting(job -> job.status().result().orElseThrow().text())
          .containsExactly("result of 0", "result of 1", "result of 2");
    }
  }

  private static void finish(BlipMQ blip, Consumer worker, Delivery job) {
    blip.reply(job, Message.of("result of " + job.text())).join();
    worker.ack(job);
  }
}
