package io.blipmq.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;

/** The guarantees of requests and replies, for embedded and remote brokers. */
public abstract class RequestContract extends BrokerContract {
  @Test
  void eachRequestGetsItsOwnAnswerWhoeverElseAsks() throws Exception {
    try (Consumer questions = blip.topic("double").subscribe("workers");
        Listening _ =
            questions.listen(
                ForkJoinPool.commonPool(),
                asked -> blip.reply(asked, Message.of(asked.text() + asked.text())).join());
        Requester one = blip.requester();
        Requester other = blip.requester()) {
      List<CompletableFuture<Delivery>> answers = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        Requester requester = i % 2 == 0 ? one : other;
        answers.add(requester.requestAsync("double", Message.of("" + i), LONG));
      }
      for (int i = 0; i < 100; i++) {
        assertThat(answers.get(i).join().text()).isEqualTo("" + i + i);
      }
      assertThat(one.request("double", Message.of("x"), LONG).text()).isEqualTo("xx");
    }
  }

  @Test
  void aRequestThatNobodyAnswersTimesOutAndExpires() {
    try (Requester requester = blip.requester("answers/here")) {
      Duration quick = Duration.ofMillis(20);
      assertThatThrownBy(() -> requester.request("nobody", Message.of("?"), quick))
          .isInstanceOf(BlipException.TimedOut.class)
          .hasMessageContaining("nobody");
    }
  }

  @Test
  void aTimeoutSaysIfTheTopicHasNoConsumer() {
    Duration quick = Duration.ofMillis(100);
    blip.topic("abandoned").subscribe("g").close();
    try (Requester requester = blip.requester();
        Consumer _ = blip.subscribe("silent/#")) {
      for (String topic : List.of("mistyped", "abandoned")) {
        // The explanation is left out if it comes late, as it may on a busy machine.
        await()
            .untilAsserted(() ->
                assertThatThrownBy(() -> requester.request(topic, Message.of("?"), quick))
                    .hasMessageContaining("100ms; the topic has no consumer"));
      }
      assertThatThrownBy(() -> requester.request("silent/one", Message.of("?"), quick))
          .hasMessage("no answer to a request on silent/one within 100ms");
    }
  }

  @Test
  void answersExpireWithTheirRequestsAndGoWhereTheseSay() throws Exception {
    try (Requester requester = blip.requester("answers/here");
        Consumer questions = blip.topic("q").subscribe("g");
        Consumer answers = blip.topic("answers/here").subscribe()) {
      CompletableFuture<Delivery> answer = requester.requestAsync("q", Message.of("?"), LONG);
      blip.reply(next(questions), Message.of("!")).join();
      assertThat(answer.join().text()).isEqualTo("!");
      assertThat(next(answers).message().ttlMillis()).isEqualTo(LONG.toMillis());
    }
  }

  @Test
  void aPendingRequestEndsWithItsRequester() {
    Requester requester = blip.requester();
    CompletableFuture<Delivery> waiting = requester.requestAsync("q", Message.of("?"), LONG);
    requester.close();
    assertThat(cause(waiting)).isInstanceOf(BlipException.Closed.class);
    assertThat(cause(requester.requestAsync("q", Message.of("?"), LONG)))
        .isInstanceOf(BlipException.Closed.class);
  }

  @Test
  void noMoreThanTheLimitWait() {
    try (Requester requester = blip.requester()) {
      List<CompletableFuture<Delivery>> waiting = new ArrayList<>();
      for (int i = 0; i < Requester.MAX_WAITING; i++) {
        waiting.add(requester.requestAsync("q", Message.of("?"), LONG));
      }
      assertThat(cause(requester.requestAsync("q", Message.of("?"), LONG)))
          .isInstanceOf(BlipException.QueueFull.class);
      waiting.getFirst().cancel(false);
      assertThat(requester.requestAsync("q", Message.of("?"), LONG)).isNotDone();
    }
  }

  @Test
  void aMessageThatAsksForNoAnswerGetsNone() throws Exception {
    try (Consumer consumer = blip.topic("t").subscribe()) {
      blip.topic("t").publish("news");
      Delivery news = next(consumer);
      assertThatThrownBy(() -> blip.reply(news, Message.of("?")))
          .isInstanceOf(BlipException.InvalidRequest.class);
    }
  }
}
