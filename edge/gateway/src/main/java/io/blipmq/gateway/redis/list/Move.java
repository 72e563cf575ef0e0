package io.blipmq.gateway.redis.list;

import io.blipmq.api.BlipException;
import io.blipmq.core.subscription.ConsumerState.RecordedListener;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;

/**
 * LMOVE, RPOPLPUSH and their blocking forms. A value stays in flight if it goes to a view, or from
 * a list to a new key. From a view back to its own list, it is retried. Otherwise it is pushed.
 */
final class Move extends ListWait {
  /** A key and one of its ends. */
  record End(Key key, boolean left) {
    /** Returns the owner of the leases that are moved here, from which a view can be rebuilt. */
    String owner() {
      return (left ? LEFT : RIGHT) + key.topic();
    }
  }

  /** An owner's name is one of these letters, followed by the destination's topic name. */
  static final String LEFT = "L";

  private static final String RIGHT = "R";

  private final Client client;
  private final End from;
  private final End to;
  private boolean fromView;

  Move(Lists lists, Client client, End from, End to) {
    super(lists, List.of(from.key()), to.owner(), from.left(), 1);
    this.client = client;
    this.from = from;
    this.to = to;
  }

  /** As in Redis, the type of the destination counts only if there is something to move. */
  @Override
  void beforeTaking(Key key) {
    fromView = lists.views.has(key.topic());
    if (lists.isOtherType(to.key()) && !lists.isOtherType(key) && lists.length(key) > 0) {
      throw RedisError.wrongType();
    }
  }

  @Override
  Reply took(Key key, List<Element> elements) {
    Element element = elements.getFirst();
    Reply value = out -> out.bulk(element.message());
    String target = to.key().topic();
    boolean isNew = !lists.keys.broker().hasTopic(target);
    if (lists.views.has(target)
        || (isNew && !lists.exact && (!fromView || target.equals(key.topic())))) {
      return show(element, value);
    }
    if (fromView && element.lease.needsSettling() && element.queue.topic.name().equals(target)) {
      element.queue.leases.retry(element.lease, 0, "moved back to its list");
      return value;
    }
    try {
      return push(element, value);
    } catch (BlipException.TopicNotFound notCreated) {
      if (lists.exact) {
        throw notCreated;
      }
      return show(element, value);
    } catch (BlipException e) {
      putBack(element);
      return RedisError.of(e);
    }
  }

  /** If the group keeps its leases, the journal must know the view before the client does. */
  private Reply show(Element element, Reply value) {
    boolean kept = element.queue.leases.areKept();
    if (kept && fromView) {
      element.queue.leases.transfer(element.lease, to.owner());
    }
    lists.show(to.key().topic(), element, to.left());
    if (!kept) {
      return value;
    }
    PendingReply reply = client.pending();
    element.lease.afterRecorded(
        new RecordedListener() {
          @Override
          public void recorded() {
            reply.complete(value);
          }

          @Override
          public void failed(BlipException reason) {
            // Workers must be able to empty a full disk.
            reply.complete(value);
          }
        });
    return reply;
  }

  private Reply push(Element element, Reply value) {
    ListQueue target = lists.queueToPush(client, to.key(), to.left());
    PendingReply reply = client.pending();
    new Transfer(
            List.of(element),
            target,
            to.left(),
            failure -> {
              if (failure.isPresent()) {
                putBack(element);
                reply.complete(failure.get());
              } else {
                element.queue.group.afterRecorded(reply.whenRecorded(value));
              }
            })
        .start();
    return reply;
  }

  private void putBack(Element element) {
    if (fromView) {
      lists.show(from.key().topic(), element, from.left());
    } else {
      element.giveBack();
    }
  }

  @Override
  Reply nothing() {
    return hasBlocked() ? Reply.NULL_ARRAY : Reply.NULL;
  }
}
