package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Builds listeners, requests and replies on the basic methods of a broker. */
public interface StandardBroker extends BlipMQ {
  @Override
  default Listening subscribe(String topicOrPattern, DeliveryListener handler) {
    return RunningListener.owning(subscribe(topicOrPattern), handler);
  }

  @Override
  default Listening subscribe(String topicOrPattern, String group, DeliveryListener handler) {
    return RunningListener.owning(subscribe(topicOrPattern, group), handler);
  }

  @Override
  default Delivery request(String topic, Message message, Duration timeout)
      throws InterruptedException {
    return InboxRequester.requestOnce(this, topic, message, timeout);
  }

  @Override
  default Requester requester(String inbox) {
    return InboxRequester.open(this, inbox);
  }

  @Override
  default CompletableFuture<Confirmation> reply(Delivery request, Message answer) {
    return Replies.publish(this, request, answer);
  }
}
