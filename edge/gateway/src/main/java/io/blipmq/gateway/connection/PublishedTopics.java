package io.blipmq.gateway.connection;

import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PublisherCount;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * The topics that a connection publishes to, which count it as a publisher until it ends. On its
 * event loop.
 *
 * <p>A topic has its place by its number, so that a publish costs one look at an array. There are
 * {@value #MOST} places at the most: a connection that publishes to more topics than that gives up
 * the place of an earlier one for a new one, and is not counted there until it publishes again.
 */
public final class PublishedTopics {
  /** In how many topics one connection is counted. */
  static final int MOST = 64;

  private static final int FIRST = 4;

  private final Channel channel;
  private final GatewayServices services;
  private @Nullable PublisherCount[] places = {};

  /** The last one that was published to, and who was permitted to. */
  private @Nullable BrokerTopic last;

  private @Nullable Access lastAccess;

  public PublishedTopics(Channel channel, GatewayServices services) {
    this.channel = channel;
    this.services = services;
  }

  /**
   * The topic of that name, to publish to.
   *
   * @throws io.blipmq.api.BlipException.ShuttingDown if the server is going down
   * @throws io.blipmq.api.BlipException.NotPermitted if it may not be published to
   */
  public BrokerTopic topic(String name, Access access) {
    services.refuseIfGoingDown();
    BrokerTopic known = last;
    if (known == null
        || known.deleted()
        || !access.equals(lastAccess)
        || !known.name().equals(name)) {
      access.publish(name);
      known = services.broker().topic(name);
      add(known);
      last = known;
      lastAccess = access;
    }
    return known;
  }

  private void add(BrokerTopic topic) {
    PublisherCount publisherCount = topic.publishers();
    @Nullable PublisherCount[] known = places;
    if (known.length == 0 || known[place(publisherCount, known.length)] != publisherCount) {
      begin(publisherCount);
    }
  }

  private static int place(PublisherCount publisherCount, int places) {
    return publisherCount.topic() & (places - 1);
  }

  private void begin(PublisherCount publisherCount) {
    if (!channel.isActive()) {
      return;
    }
    if (places.length == 0) {
      places = new PublisherCount[FIRST];
      channel.closeFuture().addListener(closed -> end());
    }
    PublisherCount before = places[place(publisherCount, places.length)];
    if (before != null && places.length < MOST) {
      grow();
      begin(publisherCount);
      return;
    }
    if (before != null) {
      before.left();
    }
    places[place(publisherCount, places.length)] = publisherCount;
    publisherCount.came();
  }

  /** Topics that have different places have so in a larger array too. */
  private void grow() {
    @Nullable PublisherCount[] larger = new PublisherCount[places.length * 4];
    for (PublisherCount publisherCount : places) {
      if (publisherCount != null) {
        larger[place(publisherCount, larger.length)] = publisherCount;
      }
    }
    places = larger;
  }

  private void end() {
    for (int i = 0; i < places.length; i++) {
      PublisherCount publisherCount = places[i];
      if (publisherCount != null) {
        publisherCount.left();
        places[i] = null;
      }
    }
  }
}
