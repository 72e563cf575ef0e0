package io.blipmq.core.explain;

import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import java.time.Duration;

/** Names subscriptions and consumers in sentences. Stateless. */
final class Names {
  /** A deadline above this means that there is none, which is stored as several years. */
  private static final Duration FOREVER = Duration.ofDays(365);

  private Names() {}

  static boolean isForever(Duration deadline) {
    return deadline.compareTo(FOREVER) > 0;
  }

  /** Returns a consumer's name for the beginning of a sentence. */
  static String consumer(String peer) {
    if (isPlural(peer)) {
      return Character.toUpperCase(peer.charAt(0)) + peer.substring(1);
    }
    return peer.isEmpty() ? "A consumer" : peer;
  }

  /** Whether one consumer stands for many peers, as "Redis clients" and "HTTP workers" do. */
  static boolean isPlural(String peer) {
    return peer.endsWith(" clients") || peer.endsWith(" workers");
  }

  /** Returns a subscription's name for the beginning of a sentence. */
  static String of(Subscription subscription) {
    if (subscription.pattern().isEmpty()) {
      return subscription.named()
          ? "MQTT session " + subscription.name()
          : "MQTT client " + clientId(subscription);
    }
    String kind = subscription.named() ? "Group" : "Subscription";
    return "%s \"%s\" of \"%s\"".formatted(kind, subscription.name(), subscription.pattern());
  }

  private static String clientId(Subscription subscription) {
    return subscription.consumers().stream()
        .map(ConsumerState.Status::worker)
        .filter(name -> !name.isEmpty())
        .findFirst()
        .orElse(subscription.name());
  }
}
