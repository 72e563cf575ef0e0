package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.topic.PublishListener;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Publishes a dead letter, and then settles its original, or keeps it if the letter is refused. */
record DeadLetterWrite(UnackedMessage entry, CompletableFuture<Void> stored)
    implements PublishListener {
  private static final Logger LOG = Logger.of(DeadLetters.class);

  /** Returns a future that completes once the letter is stored and the original is settled. */
  static CompletableFuture<?> start(UnackedMessage entry, DeadLetters.Cause cause, String detail) {
    Cursor cursor = entry.cursor;
    Subscription subscription = cursor.subscription;
    String owner = DeadLetters.owner(subscription);
    String name = cursor.topicOf(entry.message);
    var origin =
        new DeadLetters.Origin(name, cursor.partitionIndex(), entry.offset, owner, entry.attempt);
    Message letter =
        DeadLetters.letter(
            entry.message,
            origin,
            cause,
            detail,
            subscription.services().environment().wall().instant());
    Message named = letter.named(DeadLetters.topic(name, owner));
    String topic =
        DeadLetters.topic(DeadLetters.sharing(subscription, cursor.brokerTopic(), name), owner);
    var write = new DeadLetterWrite(entry, new CompletableFuture<>());
    subscription.lock.later(() -> subscription.deadLetters.send(topic, named, write));
    return write.stored;
  }

  /** Unwraps the failure of {@link #stored}, or of a future that depends on it. */
  static BlipException refusal(Throwable failure) {
    return failure instanceof BlipException reason
        ? reason
        : refusal(Objects.requireNonNull(failure.getCause()));
  }

  @Override
  public void confirmed(int partition, long firstOffset, int count, Durability durability) {
    entry.cursor.subscription.lock.run(() -> entry.cursor.redeliveries().deadLetterStored(entry));
    stored.complete(null);
  }

  @Override
  public void refused(ErrorCode code, String message) {
    LOG.warn(
        "event=dead_letter_refused topic={} subscription={} offset={} reason=\"{}\""
            + " retrying later",
        entry.cursor.topic(),
        entry.cursor.subscription.name(),
        entry.offset,
        message);
    entry.cursor.subscription.lock.run(() -> entry.cursor.redeliveries().deadLetterRefused(entry));
    stored.completeExceptionally(
        BlipException.of(
            code,
            "a dead letter could not be stored, so its message will be redelivered: " + message));
  }
}
