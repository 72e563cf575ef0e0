package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Position;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.runtime.DeferringLock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The consumers of a subscription, and what they do: attach, poll and leave. Those methods take the
 * subscription's lock, which guards this class.
 */
final class Consumers {
  /** {@link ConsumerState#pollAndLinger} takes effect only with at most this many cursors. */
  private static final int MAX_LINGERING = 4;

  private final Subscription subscription;
  private final DeferringLock lock;
  private final Cursors cursors;
  private final List<ConsumerState> consumers = new ArrayList<>();

  /** How many messages of this poll were released unstarted earlier, and so already counted. */
  private int deliveredAgain;

  private int lastConsumerNumber;

  /** See {@link ConsumerState#groupAllowsPrefetch}. */
  volatile boolean allowPrefetch;

  Consumers(Subscription subscription) {
    this.subscription = subscription;
    this.lock = subscription.lock;
    this.cursors = subscription.cursors;
  }

  List<ConsumerState> all() {
    return consumers;
  }

  ConsumerState attach(SubscribeOptions options, SubscriptionSettings wanted, Runnable signal) {
    MessageFilter parsed = MessageFilter.parse(options.filter());
    ConsumerState consumer = new ConsumerState(subscription, options, signal);
    lock.run(() -> {
      if (subscription.ended != null) {
        throw subscription.ended;
      }
      refuseOtherFilter(parsed);
      refuseOtherOrder(consumer);
      subscription.services().budget().take(Subscription.CONSUMER_BYTES);
      subscription.services().pages().countConsumers(1);
      if (consumers.isEmpty()) {
        subscription.useDefaults(wanted);
      }
      subscription.journal().attached(options);
      consumers.add(consumer);
      TailMemberships tails = subscription.tails;
      if (tails != null) {
        tails.window.reserve();
      }
      subscription.stalls.asked();
      subscription.backlogs().attached();
      if (consumer.wantsOrder) {
        subscription.dispatcher.order(Dispatcher.Order.STRICT);
      }
    });
    return consumer;
  }

  /** Updates {@link #allowPrefetch}. Runs before the lock is released. */
  void checkPrefetch() {
    boolean allowed =
        consumers.size() == 1
            && !subscription.durable()
            && !consumers.getFirst().wantsOrder
            && !subscription.admission.isPaused()
            && !subscription.admission.isLimited()
            && !subscription.hasOwnDeadline()
            && !subscription.ordersByName();
    if (allowed != allowPrefetch) {
      allowPrefetch = allowed;
    }
  }

  /** Another filter would make the group skip the messages that its other consumers expect. */
  private void refuseOtherFilter(MessageFilter requested) {
    MessageFilter own = subscription.filter.current();
    if (!requested.isEmpty() && !requested.isSameAs(own)) {
      ShellCommand change =
          ShellCommand.of("blipmq groups settings")
              .argument(subscription.pattern())
              .option("--group", subscription.name());
      throw new BlipException.Conflict(
          ("group %s has %s, but the consumer asks for %s; use one group for each filter, or change"
                  + " the filter for the whole group: %s --filter FILTER")
              .formatted(subscription.name(), own.describe(), requested.describe(), change));
    }
  }

  /** Priorities and chosen partitions need cursors that deliver independently. */
  private void refuseOtherOrder(ConsumerState joining) {
    boolean conflicts =
        joining.wantsOrder
            ? consumers.stream().anyMatch(Consumers::picksCursors)
            : picksCursors(joining) && consumers.stream().anyMatch(one -> one.wantsOrder);
    if (conflicts) {
      throw new BlipException.Conflict(
          "group "
              + subscription.name()
              + " cannot have consumers in publication order together with consumers that have"
              + " priorities or chosen partitions; use the same options for all");
    }
  }

  private static boolean picksCursors(ConsumerState consumer) {
    return Stream.concat(Stream.of(consumer.poller), consumer.role.pollers().stream())
        .anyMatch(poller -> poller.hasPartitionFilter() || !poller.priority.isEmpty());
  }

  /** Detaches a consumer, and returns its unsettled messages to the subscription. */
  void detach(ConsumerState consumer, BlipException reason) {
    lock.run(() -> {
      if (consumer.ended != null) {
        return;
      }
      consumer.ended = reason;
      TailMemberships tails = subscription.tails;
      if (tails != null) {
        tails.members.forEach(tails.window::forget);
      }
      consumer.runs.expand();
      consumers.remove(consumer);
      subscription.stalls.left(consumers.isEmpty());
      subscription.polled(consumer.oneRequest);
      subscription.services().budget().release(Subscription.CONSUMER_BYTES);
      subscription.services().pages().countConsumers(-1);
      subscription.dispatcher.stopWaiting(consumer.poller);
      subscription.services().timers().cancel(consumer.inFlight);
      consumer.leave();
      consumer.owed.clear();
      if (consumer.wantsOrder
          && subscription.named()
          && subscription.ended == null
          && consumers.stream().noneMatch(one -> one.wantsOrder)) {
        subscription.dispatcher.order(Dispatcher.Order.TURNS);
      }
      if (consumers.isEmpty()) {
        subscription
            .backlogs()
            .abandoned(
                consumer.role.owner() != null && subscription.named() && subscription.ended == null,
                subscription.resting.lag() > 0);
      }
      consumer.poller.signal();
    });
  }

  int poll(Poller poller, DeliverySink sink, int max, boolean lingers) {
    return lock.call(() -> pollLocked(poller, sink, max, lingers));
  }

  /** Polls for a caller that has the lock. Taking it twice would keep all polled cursors awake. */
  int pollLocked(Poller poller, DeliverySink sink, int max, boolean lingers) {
    ConsumerState consumer = poller.consumer;
    ConnectedConsumer connection = consumer.connection;
    consumer.showRevoked(sink);
    subscription.dispatcher.linger(
        lingers && consumers.size() == 1 && cursors.all().size() <= MAX_LINGERING);
    if (consumer.ended != null) {
      return 0;
    }
    if (subscription.keepsLeases()
        && connection.gate == null
        && subscription.deliveries.isConnection(consumer)) {
      connection.gate = new DeliveryGate(consumer);
    }
    return connection.gate == null ? dispatch(poller, sink, max) : connection.gate.poll(sink, max);
  }

  /** Delivers the messages that a consumer may take now. The lock is held. */
  int dispatch(Poller poller, DeliverySink sink, int max) {
    if (poller.consumer.role.hasCredit(1)) {
      subscription.stalls.asked();
    }
    int taken = subscription.dispatcher.poll(poller, sink, max);
    subscription.resting.asked();
    if (taken > 0) {
      subscription.services().tally().delivered(taken - deliveredAgain);
      deliveredAgain = 0;
    }
    return taken;
  }

  /**
   * Creates an entry for each message in the consumers' {@link InFlightRuns}. Requires the lock.
   */
  void expandRuns() {
    consumers.forEach(consumer -> consumer.runs.expand());
  }

  /**
   * Signals the consumers that were blocked by a suspect (see {@link Attempts}), now that it has
   * left the queue and they may take the messages after it.
   */
  void suspectLeftQueue() {
    for (ConsumerState consumer : consumers) {
      if (consumer.refusedSuspect) {
        consumer.refusedSuspect = false;
        consumer.signalPollers();
      }
    }
  }

  void deliveredAgain() {
    deliveredAgain++;
  }

  int nextConsumerNumber() {
    return ++lastConsumerNumber;
  }

  /** Returns the subscription's positions in the partitions that a consumer reads. */
  List<Position> positions(ConsumerState consumer) {
    // These come first, so that a topic which wakes in between is not missed.
    List<Position> ahead = consumer.poller.reads(0) ? subscription.resting.ahead() : List.of();
    List<Position> reached =
        lock.call(() -> {
          consumer.throwIfEnded();
          return cursors.positions(consumer.poller);
        });
    if (ahead.isEmpty()) {
      return reached;
    }
    Set<String> known = reached.stream().map(Position::topic).collect(Collectors.toSet());
    return Stream.concat(
            reached.stream(), ahead.stream().filter(one -> !known.contains(one.topic())))
        .sorted(Comparator.comparing(Position::topic))
        .toList();
  }
}
