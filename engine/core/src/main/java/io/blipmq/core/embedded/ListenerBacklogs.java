package io.blipmq.core.embedded;

import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Warns when closing discards messages that a listener has not handled. Any thread.
 *
 * <p>A subscription without a group loses its backlog with its consumer. A group keeps it until the
 * broker closes, and then loses what the journal lacks. A message whose call is running counts as
 * handled. The collections are weak, because a subscription can also end without being closed.
 */
final class ListenerBacklogs {
  private final MistakeLog mistakes;

  /** The open consumers that have had a listener. */
  @GuardedBy("this")
  private final Set<EmbeddedConsumer> open = Collections.newSetFromMap(new WeakHashMap<>());

  /** The groups in which such a consumer was closed, with the running calls that it returned. */
  @GuardedBy("this")
  private final Map<Subscription, Long> groups = new WeakHashMap<>();

  ListenerBacklogs(MistakeLog mistakes) {
    this.mistakes = mistakes;
  }

  synchronized void listened(EmbeddedConsumer consumer) {
    open.add(consumer);
    groups.replace(consumer.subscription(), 0L);
  }

  /** Notes that the program does not want the rest of a consumer's messages. */
  synchronized void unsubscribed(EmbeddedConsumer consumer) {
    if (open.remove(consumer)) {
      groups.remove(consumer.subscription());
    }
  }

  /** Called while the consumer still has its messages. */
  void closing(EmbeddedConsumer consumer) {
    closing(consumer, consumer.subscription().named() ? consumer.countUnsettled() : 0);
  }

  private void closing(EmbeddedConsumer consumer, long returned) {
    Subscription subscription = consumer.subscription();
    synchronized (this) {
      if (!open.remove(consumer)) {
        return;
      }
      if (subscription.named()) {
        groups.merge(subscription, returned, Long::sum);
        return;
      }
    }
    if (!consumer.hasEnded()) {
      warn(subscription, consumer.countPrefetched(), 0);
    }
  }

  /** Called while the broker still has its subscriptions. */
  void brokerClosing() {
    openConsumers().forEach(consumer -> closing(consumer, 0));
    closedGroups().forEach((group, returned) -> warn(group, 0, returned));
  }

  private synchronized List<EmbeddedConsumer> openConsumers() {
    return List.copyOf(open);
  }

  private synchronized Map<Subscription, Long> closedGroups() {
    return new HashMap<>(groups);
  }

  private void warn(Subscription subscription, long prefetched, long returned) {
    long left = prefetched + new SubscriptionReport(subscription).countLostOnClose(returned);
    if (left > 0) {
      mistakes.warn(
          "event=backlog_discarded",
          subscription.pattern(),
          subscription.identity().group().orElse(""),
          (subscription.named() ? "the broker" : "the listener")
              + " was closed with "
              + Plural.plain(left, "message")
              + " left; call drain first to handle the backlog, keep it in a group with a journal"
              + " at QoS 1, or unsubscribe to discard it silently");
    }
  }
}
