package io.blipmq.gateway.connection;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Real sockets on a loop that the test turns by hand. Each read uses up a lane's slice. */
final class FairIoHandlerTest extends FairIoFixture {
  private void assertServedInEveryTurn(Client busy, List<Client> crowd) throws IOException {
    List<Channel> all = new ArrayList<>();
    for (int i = 0; i < CROWD; i++) {
      busy.send();
      assertThat(turn()).hasSize(2).contains(busy.channel());
      all.addAll(served);
    }
    assertThat(all).containsAll(channels(crowd));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void newConnectionsDoNotHoldUpABusyOne(String transport) throws IOException {
    listen(transport);
    Client busy = busyClient();
    List<Client> crowd = crowd();

    send(crowd);

    assertServedInEveryTurn(busy, crowd);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void newConnectionsGetAsMuchTimeAsLongTasksHad(String transport) throws IOException {
    listen(transport);
    send(crowd());
    assertThat(turn()).hasSize(1);

    assertThat(handler.scheduler.tasks.admitsTask()).isTrue();
    clock.advance(TaskBudget.TURN_NANOS, NANOSECONDS);
    assertThat(handler.scheduler.tasks.admitsTask()).isFalse();

    assertThat(turn()).hasSize(7);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void onlyConnectionsThatHaveWaitedDeferInACrowd(String transport) throws IOException {
    listen(transport);
    for (Channel channel : channels(begunCrowd())) {
      ChannelExecutor.of(channel).deferInCrowd(() -> steps++);
    }
    assertThat(steps).isOne();

    turn();
    assertThat(steps).isEqualTo(CROWD);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void quietConnectionsThatWakeUpDoNotHoldUpABusyOne(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    clock.advance(LoopScheduler.NEW_NANOS, NANOSECONDS);
    Client busy = busyClient();

    send(crowd);

    assertServedInEveryTurn(busy, crowd);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void newConnectionsDoNotHoldUpAQuietOne(String transport) throws IOException {
    listen(transport);
    Client quiet = connect();
    clock.advance(LoopScheduler.NEW_NANOS, NANOSECONDS);
    send(crowd());
    turn();

    quiet.send();

    assertThat(turn()).hasSize(2).contains(quiet.channel());
  }

  @ParameterizedTest
  @MethodSource("transports")
  void closingConnectionsDoNotHoldUpAnother(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    // Only epoll can tell a close from other input, which protects quiet connections too.
    Client quiet = connect();
    clock.advance(LoopScheduler.NEW_NANOS, NANOSECONDS);
    Client other = transport.equals("epoll") ? quiet : busyClient();
    for (Client client : crowd) {
      client.socket().close();
    }
    turn();

    other.send();

    assertThat(turn()).contains(other.channel());
    assertThat(channels(crowd)).filteredOn(Channel::isOpen).hasSize(CROWD - 2);
    turnUntil(() -> channels(crowd).stream().noneMatch(Channel::isOpen));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void laterInputWaitsForThoseThatAreWaiting(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = begunCrowd();
    List<Channel> order = new ArrayList<>();

    while (order.size() < CROWD) {
      send(crowd);
      order.addAll(turn());
    }

    assertThat(order).containsExactlyInAnyOrderElementsOf(channels(crowd));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void laterClientsWaitForThoseThatAreWaiting(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    send(crowd);
    List<Channel> order = new ArrayList<>(turn());

    try (var _ = new Socket(address.getAddress(), address.getPort())) {
      while (order.size() < CROWD) {
        order.addAll(turn());
      }

      assertThat(order).containsExactlyInAnyOrderElementsOf(channels(crowd));
      assertThat(accepted).hasSize(CROWD);
      turnUntil(() -> accepted.size() > CROWD);
    }
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aBegunHandshakeDoesNotWaitForTheCrowd(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    send(crowd);
    Client begun = crowd.get(channels(crowd).indexOf(turn().getFirst()));

    begun.send();

    assertThat(turn()).hasSize(2).contains(begun.channel());
  }

  @ParameterizedTest
  @MethodSource("transports")
  void arrivalsKeepAShareWhileBegunHandshakesWait(String transport) throws IOException {
    listen(transport);
    List<Client> begun = begunCrowd();
    List<Client> arrivals = crowd();
    send(begun);
    turn();

    send(arrivals);
    List<Channel> order = turns(16);

    assertThat(order).filteredOn(channels(begun)::contains).hasSize(16);
    assertThat(order).filteredOn(channels(arrivals)::contains).hasSize(2);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void theWaitForTheFirstAnswerDoesNotCountAgainstAClient(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    limitHandshakes(Duration.ofSeconds(10));
    send(crowd);
    List<Channel> waiting = new ArrayList<>(channels(crowd));
    waiting.removeAll(turn());

    assertTenSecondsAfterALongWait(waiting);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void theWaitForADeferredStepDoesNotCountAgainstAClient(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = deferredCrowd();
    limitHandshakes(Duration.ofSeconds(10));

    assertTenSecondsAfterALongWait(channels(crowd));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void deferredStepsDoNotHoldUpABusyClient(String transport) throws IOException {
    listen(transport);
    assertServedInEveryTurn(busyClient(), deferredCrowd());
  }

  @ParameterizedTest
  @MethodSource("transports")
  void deferredStepsRunAlmostInOrderWhileNobodyGivesUp(String transport) throws IOException {
    listen(transport);
    List<Channel> crowd = channels(deferredCrowd());
    assertThat(turns(3)).isEqualTo(crowd.subList(0, 3));

    clock.advance(LoopScheduler.LONG_WAIT_NANOS, NANOSECONDS);

    assertThat(turns(CROWD))
        .map(crowd::indexOf)
        .containsExactly(3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 19, 16, 17, 18);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aClientThatGivesUpLeavesOneStepToTheNewest(String transport) throws IOException {
    listen(transport);
    List<Channel> crowd = channels(deferredCrowd());
    turn();
    clock.advance(LoopScheduler.LONG_WAIT_NANOS, NANOSECONDS);

    giveUp(crowd.subList(1, 3));

    assertThat(turns(5)).map(crowd::indexOf).containsExactly(19, 18, 3, 4, 5);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aLaterCrowdAlsoLeavesStepsToTheNewest(String transport) throws IOException {
    listen(transport);
    deferredCrowd();
    turns(CROWD + 1);
    List<Channel> crowd = channels(deferredCrowd());
    turn();
    clock.advance(LoopScheduler.LONG_WAIT_NANOS, NANOSECONDS);

    giveUp(crowd.subList(1, 3));

    assertThat(turns(5)).map(crowd::indexOf).containsExactly(19, 18, 3, 4, 5);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void deferredStepsRunMostlyNewestFirstWhenManyGiveUp(String transport) throws IOException {
    listen(transport);
    List<Client> later = begunCrowd();
    List<Channel> impatient = channels(deferredCrowd());
    defer(later);
    giveUp(impatient);
    List<Channel> crowd = channels(later);
    assertThat(turns(3)).isEqualTo(crowd.subList(0, 3));

    clock.advance(LoopScheduler.LONG_WAIT_NANOS, NANOSECONDS);

    assertThat(turns(CROWD))
        .map(crowd::indexOf)
        .containsExactly(19, 18, 17, 16, 15, 14, 13, 12, 11, 10, 9, 8, 7, 3, 6, 5, 4);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void laterClientsThatGiveUpDoNotDelayEarlierOnes(String transport) throws IOException {
    listen(transport);
    List<Client> impatient = begunCrowd();
    List<Channel> crowd = channels(deferredCrowd());
    defer(impatient);
    turn();
    clock.advance(LoopScheduler.LONG_WAIT_NANOS, NANOSECONDS);

    giveUp(channels(impatient));

    assertThat(turns(3)).isEqualTo(crowd.subList(1, 4));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aCrowdThatHasGivenUpDoesNotReorderTheNext(String transport) throws IOException {
    listen(transport);
    giveUp(channels(deferredCrowd()));
    List<Channel> crowd = channels(deferredCrowd());
    turn();

    clock.advance(LoopScheduler.LONG_WAIT_NANOS, NANOSECONDS);

    assertThat(turns(3)).isEqualTo(crowd.subList(1, 4));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void deferredStepsYieldToBegunHandshakes(String transport) throws IOException {
    listen(transport);
    List<Client> begun = begunCrowd();
    List<Client> deferred = deferredCrowd();

    send(begun);

    assertThat(turns(16)).hasSize(18).filteredOn(channels(deferred)::contains).hasSize(2);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void theStepsOfClientsThatGaveUpDoNotRun(String transport) throws IOException {
    listen(transport);
    for (Client client : deferredCrowd()) {
      client.socket().close();
    }

    turnUntil(() -> accepted.stream().noneMatch(Channel::isOpen));
    turns(CROWD);

    assertThat(steps).isZero();
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aDeferredStepRunsOnceAfterAMove(String transport) throws IOException {
    listen(transport);
    Channel moved = deferredCrowd().getLast().channel();
    turnUntil(moved.deregister()::isDone);
    turn();
    turnUntil(moved.eventLoop().register(moved)::isDone);

    assertThat(turns(2 * CROWD)).containsOnlyOnce(moved);
  }

  /** Returns clients with a deferred step each, which takes as long as a read. */
  private List<Client> deferredCrowd() throws IOException {
    List<Client> crowd = begunCrowd();
    defer(crowd);
    return crowd;
  }

  private void defer(List<Client> crowd) {
    for (Channel channel : channels(crowd)) {
      ChannelExecutor.of(channel)
          .defer(() -> {
            steps++;
            channel.pipeline().fireChannelReadComplete();
          });
    }
  }

  private static void giveUp(List<Channel> impatient) {
    for (Channel channel : impatient) {
      var _ = channel.close();
    }
  }

  private void limitHandshakes(Duration limit) {
    accepted.forEach(
        one -> one.pipeline().addFirst(new HandshakeTimeout(limit, new GatewayStats())));
  }

  private void assertTenSecondsAfterALongWait(List<Channel> waiting) {
    clock.advanceMillis(15_000);
    turns(CROWD);
    clock.advanceMillis(9_000);
    turn();
    assertThat(waiting).allMatch(Channel::isOpen);

    clock.advanceMillis(1_000);
    turn();
    assertThat(waiting).noneMatch(Channel::isOpen);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aLongRoundGetsLongerSlices(String transport) throws IOException {
    listen(transport);
    send(crowd());
    assertThat(turn()).hasSize(1);

    clock.advance(Duration.ofSeconds(3).toNanos(), NANOSECONDS);

    assertThat(turn()).hasSize(4);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aConnectionIsNotNewAfterAMove(String transport) throws IOException {
    listen(transport);
    Client busy = busyClient();
    turnUntil(busy.channel().deregister()::isDone);
    turn();
    turnUntil(busy.channel().eventLoop().register(busy.channel())::isDone);
    List<Client> crowd = crowd();

    send(crowd);

    assertServedInEveryTurn(busy, crowd);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aHandshakeDoesNotTimeOutWhileItWaitsForItsTurn(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    Client silent = connect();
    for (Channel channel : accepted) {
      channel
          .pipeline()
          .addFirst(
              new HandshakeTimeout(Duration.ofMillis(1), new GatewayStats()),
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelReadComplete(ChannelHandlerContext ctx) {
                  HandshakeTimeout.met(ctx);
                  ctx.fireChannelReadComplete();
                }
              });
    }

    send(crowd);
    turnUntil(() -> !silent.channel().isOpen());

    assertThat(served).hasSizeLessThan(CROWD);
    assertThat(channels(crowd)).allMatch(Channel::isOpen);
  }

  @ParameterizedTest
  @MethodSource("transports")
  void aDeadlinePassesIfTheWaitingInputIsNotReadAnymore(String transport) throws IOException {
    listen(transport);
    List<Client> crowd = crowd();
    send(crowd);
    List<Channel> waiting = new ArrayList<>(channels(crowd));
    waiting.removeAll(turn());
    ChannelExecutor executor = ChannelExecutor.of(waiting.getLast());
    assertThat(executor.nanosUntil(0)).isPositive();

    waiting.getLast().config().setAutoRead(false);
    turn();

    assertThat(executor.nanosUntil(0)).isNegative();
  }

  @ParameterizedTest
  @MethodSource("transports")
  void deferredStepsGetOneSliceBehindALongQueueOfTasks(String transport) throws IOException {
    listen(transport);
    deferredCrowd();
    for (int i = 0; i < 1_000; i++) {
      loop.execute(() -> clock.advance(1, NANOSECONDS));
    }
    for (int i = 0; i < 10; i++) {
      loop.runNow(1);
    }
    assertThat(steps).isZero();

    turn();
    assertThat(steps).isOne();
  }
}
