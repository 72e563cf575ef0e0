package io.blipmq.client;

import static io.blipmq.testkit.contract.BrokerContract.cause;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SubscribeIT {
  private static final Duration LONG = Duration.ofSeconds(20);

  private ScriptedPeer broker = ScriptedPeer.open();
  private BlipMQ client;
  private PeerConnection peer;

  @BeforeEach
  void connect() {
    ScriptedPeer.Connected connected = broker.connect();
    client = connected.client();
    peer = connected.peer();
  }

  @AfterEach
  void close() {
    peer.close();
    broker.close();
    client.close();
  }

  private Consumer subscribe(String pattern, SubscribeOptions options) {
    var accepting = inBackground(() -> peer.subscribed(7, pattern));
    Consumer consumer = client.subscribe(pattern, options);
    accepting.join();
    return consumer;
  }

  private static CompletableFuture<Void> inBackground(Runnable task) {
    return CompletableFuture.runAsync(task, run -> Thread.ofVirtual().start(run));
  }

  private static SubscribeOptions group(int prefetch) {
    return SubscribeOptions.group("g").withPrefetch(prefetch);
  }

  private static Delivery next(Consumer consumer) throws InterruptedException {
    return consumer.receive(LONG).orElseThrow();
  }

  @Test
  void deliversInOrderWithEverythingThatCameAlong() throws InterruptedException {
    Consumer consumer = subscribe("t", group(10));
    peer.deliver(7, 3, Message.builder("a").key("k").header("h", "v").build(), Message.of("b"));
    Delivery first = next(consumer);
    assertThat(first.topic()).isEqualTo("t");
    assertThat(first.offset()).isEqualTo(3);
    assertThat(first.key()).contains("k");
    assertThat(first.headers().get("h")).contains("v");
    assertThat(next(consumer).offset()).isEqualTo(4);
    assertThat(consumer.tryReceive()).isEmpty();
  }

  @Test
  void aWaitingReceiverGetsADeliveryThatArrivesTogetherWithTheEnd() {
    Consumer consumer = subscribe("t", group(10));
    CompletableFuture<Delivery> waiting = consumer.receiveAsync();
    var frames = PeerConnection.deliveries(7, 0, Message.of("last"));
    ServerFrameEncoder.encode(frames, 0, new ServerFrame.Closed(7, 404, "topic t was deleted"));
    peer.write(frames);
    assertThat(waiting.join().text()).isEqualTo("last");
  }

  @Test
  void gathersAcknowledgementsIntoRangesAndGivesCreditBackInHalves() throws InterruptedException {
    Consumer consumer = subscribe("t", group(4));
    peer.deliver(7, 0, "a", "b", "c", "d");
    List<Delivery> all = consumer.receiveBatch(4, LONG);
    while (all.size() < 4) {
      all.addAll(consumer.receiveBatch(4, LONG));
    }
    consumer.ack(all.subList(0, 3));
    ClientFrame.Ack ack = peer.expect(ClientFrame.Ack.class);
    assertThat(peer.lastId()).isZero();
    assertThat(ack.ranges()).containsExactly(new ClientFrame.Range(1, 0, 2));
    assertThat(peer.expect(ClientFrame.Credit.class).messages()).isEqualTo(3);
    consumer.ack(all.get(3));
    assertThat(peer.expect(ClientFrame.Ack.class).ranges())
        .containsExactly(new ClientFrame.Range(1, 3, 3));
    consumer.ack(all.get(3));
    peer.deliver(7, 4, "e");
    consumer.ack(next(consumer));
    assertThat(peer.expect(ClientFrame.Ack.class).ranges())
        .containsExactly(new ClientFrame.Range(1, 4, 4));
    assertThat(peer.expect(ClientFrame.Credit.class).messages()).isEqualTo(2);
  }

  @Test
  void aListenerStartsNoJobThatArrivesTogetherWithItsRevocation() {
    Consumer consumer = subscribe("t", group(10).forJobs());
    var started = new CompletableFuture<String>();
    try (Listening _ = consumer.listen(Runnable::run, job -> started.complete(job.text()))) {
      assertThat(peer.expect(ClientFrame.Progress.class).kind())
          .isEqualTo(ClientFrame.Progress.Kind.EXTEND_UP_TO);
      ByteBuf frames = PeerConnection.deliveries(7, 0, Message.of("revoked"), Message.of("valid"));
      var first = new ClientFrame.Range(1, 0, 0);
      ServerFrameEncoder.encode(frames, 0, new ServerFrame.Revoked(7, List.of(first)));
      peer.write(frames);
      assertThat(started).succeedsWithin(LONG).isEqualTo("valid");
    }
  }

  @Test
  void givesCreditBackForQosZeroAsItIsTaken() throws InterruptedException {
    Consumer consumer = subscribe("t", group(4));
    Message message = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    peer.deliver(7, 0, message, message, message, message);
    next(consumer);
    next(consumer);
    assertThat(peer.expect(ClientFrame.Credit.class).messages()).isEqualTo(2);
  }

  @Test
  void completesSettleWhenTheBrokerHasTakenIt() throws InterruptedException {
    Consumer consumer = subscribe("t", group(10));
    peer.deliver(7, 0, "a", "b", "c");
    Delivery a = next(consumer);
    Delivery b = next(consumer);
    Delivery c = next(consumer);
    var accepted = consumer.settle(new Settlement.AcceptThrough(b));
    ClientFrame.Ack through = peer.expect(ClientFrame.Ack.class);
    assertThat(through.through()).isTrue();
    assertThat(accepted).isNotDone();
    peer.answer(new ServerFrame.Ok(0));
    accepted.join();
    var returned = consumer.settle(Settlement.Retry.after(List.of(c), Duration.ofMillis(5)));
    ClientFrame.Return giveBack = peer.expect(ClientFrame.Return.class);
    assertThat(giveBack.action())
        .isEqualTo(new ClientFrame.Action.Retry(Optional.of(Duration.ofMillis(5))));
    peer.answer(new ServerFrame.Ok(1));
    assertThat(cause(returned)).isInstanceOf(BlipException.InvalidRequest.class);
    assertThat(cause(consumer.settle(new Settlement.Accept(List.of(a)))))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("no longer in flight");
  }

  @Test
  void discardsWhatWasNotTakenWhenTheConnectionIsLost() throws InterruptedException {
    Consumer consumer = subscribe("t", group(10));
    Message[] stored = {Message.of("a"), Message.of("b"), Message.of("c")};
    peer.deliver(7, 0, stored);
    Delivery a = next(consumer);
    var outstanding = consumer.settle(new Settlement.Accept(List.of(a)));
    peer.expect(ClientFrame.Ack.class);
    peer.close();
    assertThat(cause(outstanding)).isInstanceOf(BlipException.Disconnected.class);
    peer = broker.acceptAndWelcome();
    ClientFrame.Subscribe again = peer.subscribed(9, "t");
    assertThat(again.options().group()).contains("g");
    assertThat(again.options().start()).isEmpty();
    assertThat(again.creditMessages()).isEqualTo(10);
    peer.deliver(9, 0, stored);
    assertThat(next(consumer).offset()).isZero();
    assertThat(next(consumer).offset()).isEqualTo(1);
    consumer.ack(a);
    assertThat(peer.expect(ClientFrame.Ack.class))
        .isEqualTo(new ClientFrame.Ack(9, false, List.of(new ClientFrame.Range(1, 0, 0))));
  }

  @Test
  void restartsUnnamedSubscriptionsAfterWhatWasTaken() throws InterruptedException {
    Consumer consumer =
        subscribe("t", SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
    peer.deliver(7, 5, "a", "b", "c");
    next(consumer);
    next(consumer);
    peer.close();
    peer = broker.acceptAndWelcome();
    assertThat(peer.subscribed(1, "t").options().start()).contains(new StartPosition.Offset(7));
  }

  @Test
  void restartsUnnamedSubscriptionsAsTheyBeganWhereNothingCame() {
    var _ = subscribe("t", SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
    peer.close();
    peer = broker.acceptAndWelcome();
    assertThat(peer.subscribed(1, "t").options().start()).contains(new StartPosition.Earliest());
  }

  @Test
  void keepsWhatASeekBringsAndForgetsWhatWasBefore() throws InterruptedException {
    Consumer consumer = subscribe("t", group(4));
    peer.deliver(7, 10, "old", "stale");
    Delivery old = next(consumer);
    var moved = consumer.seek(new StartPosition.Offset(0));
    assertThat(peer.expect(ClientFrame.Seek.class).position())
        .isEqualTo(new StartPosition.Offset(0));
    peer.deliver(7, 12, "was on the way");
    peer.send(0, ServerFrame.Cursor.moved(7));
    peer.deliver(7, 0, "new");
    peer.answer(new ServerFrame.Ok(0));
    moved.join();
    assertThat(next(consumer).text()).isEqualTo("new");
    assertThat(cause(consumer.settle(new Settlement.Accept(List.of(old)))))
        .isInstanceOf(BlipException.InvalidRequest.class);
    assertThat(peer.expect(ClientFrame.Credit.class).messages()).isEqualTo(3);
  }

  @Test
  void forgetsWhatWasBeforeASeekThatBringsNothing() throws InterruptedException {
    Consumer consumer = subscribe("t", group(4));
    peer.deliver(7, 10, "old", "stale");
    next(consumer);
    var moved = consumer.seek(new StartPosition.Latest());
    peer.expect(ClientFrame.Seek.class);
    peer.send(0, ServerFrame.Cursor.moved(7));
    peer.answer(new ServerFrame.Ok(0));
    moved.join();
    assertThat(consumer.tryReceive()).isEmpty();
    assertThat(peer.expect(ClientFrame.Credit.class).messages()).isEqualTo(2);
  }

  @Test
  void givesFuturesWhatComesAndPassesCancelledOnesBy() {
    Consumer consumer = subscribe("t", group(10));
    var first = consumer.receiveAsync();
    var cancelled = consumer.receiveAsync();
    var third = consumer.receiveAsync();
    assertThat(cancelled.cancel(false)).isTrue();
    peer.deliver(7, 0, "a", "b");
    assertThat(first.join().text()).isEqualTo("a");
    assertThat(third.join().text()).isEqualTo("b");
  }

  @Test
  void tellsIteratorsAndReceiversThatTheTopicIsDeleted() {
    Consumer consumer = subscribe("t", group(10));
    List<String> seen = new ArrayList<>();
    var reading =
        inBackground(() -> {
          for (Delivery delivery : consumer) {
            seen.add(delivery.text());
            peer.send(0, new ServerFrame.Closed(7, 404, "topic t was deleted"));
          }
        });
    peer.deliver(7, 0, "a");
    assertThat(cause(reading)).isInstanceOf(BlipException.TopicNotFound.class);
    assertThat(seen).containsExactly("a");
    assertThatThrownBy(consumer::tryReceive)
        .isInstanceOf(BlipException.TopicNotFound.class)
        .hasMessageContaining("deleted");
  }

  @Test
  void leavesWhenClosedAfterSendingWhatWasSaid() throws InterruptedException {
    Consumer consumer = subscribe("t", group(10));
    peer.deliver(7, 0, "a");
    consumer.ack(next(consumer));
    consumer.close();
    consumer.close();
    peer.expect(ClientFrame.Ack.class);
    assertThat(peer.expect(ClientFrame.Unsubscribe.class).subscription()).isEqualTo(7);
    peer.answer(new ServerFrame.Ok(0));
    assertThatThrownBy(consumer::tryReceive).isInstanceOf(BlipException.Closed.class);
    assertThat(cause(consumer.receiveAsync())).isInstanceOf(BlipException.Closed.class);
    assertThat(cause(consumer.seek(new StartPosition.Latest())))
        .isInstanceOf(BlipException.Closed.class);
  }

  @Test
  void throwsWhyTheBrokerRefusedASubscription() {
    var refusing =
        inBackground(() -> {
          peer.expect(ClientFrame.Subscribe.class);
          peer.answer(new ServerFrame.Nack(404, "there is no topic t"));
        });
    assertThatThrownBy(() -> client.subscribe("t", group(10)))
        .isInstanceOf(BlipException.TopicNotFound.class)
        .hasMessage("there is no topic t");
    refusing.join();
  }

  @Test
  void subscribesAgainWhereTheAnswerDidNotCome() {
    PeerConnection first = peer;
    var accepting =
        CompletableFuture.supplyAsync(
            () -> {
              first.expect(ClientFrame.Subscribe.class);
              first.close();
              PeerConnection second = broker.acceptAndWelcome();
              second.subscribed(2, "t");
              return second;
            },
            run -> Thread.ofVirtual().start(run));
    try (Consumer consumer = client.subscribe("t", group(10))) {
      peer = accepting.join();
      assertThat(consumer).isNotNull();
    }
    peer.expect(ClientFrame.Unsubscribe.class);
    peer.answer(new ServerFrame.Ok(0));
  }

  @Test
  void endsTheConnectionWhenTheBrokerSendsPastTheCredit() {
    var _ = subscribe("t", group(2));
    peer.deliver(7, 0, "a", "b", "c");
    peer.expectEnd();
    peer = broker.acceptAndWelcome();
    peer.subscribed(1, "t");
  }
}
