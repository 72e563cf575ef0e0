package io.blipmq.gateway.redis.list;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;

/** LMOVE, RPOPLPUSH and their blocking forms. */
final class Move extends ListWait {
  /** A key and one of its ends. */
  record End(Key key, boolean left) {}

  private final Client client;
  private final End from;
  private final End to;
  private boolean fromView;

  Move(Lists lists, Client client, End from, End to) {
    super(lists, List.of(from.key()), from.left(), 1);
    this.client = client;
    this.from = from;
    this.to = to;
  }

  /** As in Redis, the type of the destination counts only if there is something to move. */
  @Override
  void beforeTaking(Key key) {
    fromView = lists.queues.views.has(key.topic());
    if (lists.isOtherType(to.key()) && lists.length(key) > 0) {
      throw RedisError.wrongType();
    }
  }

  @Override
  Reply took(Key key, List<Element> elements) {
    Element element = elements.getFirst();
    Reply value = out -> out.bulk(element.message);
    String target = to.key().topic();
    if (lists.queues.views.has(target)
        || (!lists.exact && !fromView && !lists.keys.broker().hasTopic(target))) {
      lists.queues.views.add(target, element, to.left());
      return value;
    }
    if (fromView && element.inFlight && element.queue.topic.name().equals(target)) {
      element.retry();
      return value;
    }
    BrokerTopic topic = lists.queueToPush(client, to.key(), to.left()).topic;
    PendingReply reply = client.pending();
    topic.publish(
        topic.partitions().getFirst(),
        Publication.of(List.of(copy(element.message))),
        new PublishListener() {
          @Override
          public void confirmed(int partition, long offset, int count, Durability durability) {
            element.acknowledge();
            element.consumer.afterRecorded(reply.whenRecorded(value));
          }

          @Override
          public void refused(ErrorCode code, String message) {
            if (fromView) {
              lists.queues.views.add(from.key().topic(), element, from.left());
            } else {
              element.giveBack();
            }
            reply.complete(RedisError.of(code, message));
          }
        });
    return reply;
  }

  /** Without what would delay it again or make it a duplicate. */
  private static Message copy(Message message) {
    return Message.builder(message.payload())
        .key(message.keyOrNull())
        .headers(message.headers().without(Message.DEDUP_ID).without(Message.DELIVER_AT))
        .build();
  }

  @Override
  Reply nothing() {
    return hasBlocked() ? Reply.NULL_ARRAY : Reply.NULL;
  }

  @Override
  boolean moves() {
    return true;
  }
}
