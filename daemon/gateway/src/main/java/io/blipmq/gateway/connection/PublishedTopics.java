package io.blipmq.gateway.connection;

import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PublisherCount;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * The topics that a connection publishes to. They count it as a publisher until it ends. Used on
 * its event loop.
 *
 * <p>A topic's id selects its slot in an array, so that a publish costs one lookup. There are at
 * most {@value #MAX_TOPICS} slots. Beyond that, a new topic evicts an earlier one, which stops
 * counting the connection until it publishes there again.
 */
public final class PublishedTopics {
  /** The most topics that count one connection. */
  static final int MAX_TOPICS = 64;

  private static final int FIRST = 4;

  private final Channel channel;
  private final GatewayServices services;
  private final ClientConnection client;
  private @Nullable PublisherCount[] places = {};

  /** The topics that take their slots from others at the next {@link #countComing}, or null. */
  private @Nullable PublisherCount @Nullable [] coming;

  private boolean batched;

  /** The most recent topic, and the permissions that it was checked against. */
  private @Nullable BrokerTopic last;

  private @Nullable String lastName;
  private @Nullable Access lastAccess;

  public PublishedTopics(Channel channel, GatewayServices services, ClientConnection client) {
    this.channel = channel;
    this.services = services;
    this.client = client;
  }

  /**
   * Returns a topic to publish to, which must {@linkplain BrokerTopic#label label} the messages.
   *
   * @throws io.blipmq.api.BlipException.ShuttingDown if the server is shutting down
   * @throws io.blipmq.api.BlipException.NotPermitted if the client may not publish there
   */
  public BrokerTopic topic(String name, Access access) {
    services.refuseIfGoingDown();
    return topicEvenInShutdown(name, access);
  }

  /** Like {@link #topic}, for a protocol whose clients never resend a refused publish. */
  public BrokerTopic topicEvenInShutdown(String name, Access access) {
    BrokerTopic known = recent(name, access);
    return known != null ? known : use(name, checked(access).topicToPublish(name));
  }

  /**
   * Like {@link #topic}, for a QoS 0 message without a confirmation. Returns null if the message
   * goes to {@link PublishAnswers#batchLight}. A light topic counts no publishers.
   */
  public @Nullable BrokerTopic unlessLight(String name, Access access) {
    services.refuseIfGoingDown();
    return unlessLightEvenInShutdown(name, access);
  }

  /** Like {@link #unlessLight}, for a protocol whose clients never resend a refused publish. */
  public @Nullable BrokerTopic unlessLightEvenInShutdown(String name, Access access) {
    BrokerTopic known = recent(name, access);
    if (known != null) {
      return known;
    }
    BrokerTopic found = checked(access).topicUnlessLight(name);
    return found == null ? null : use(name, found);
  }

  /** Counts a publish, and returns its topic if that was the last one too. */
  private @Nullable BrokerTopic recent(String name, Access access) {
    client.publishes++;
    if (!access.equals(lastAccess)) {
      last = null;
      lastAccess = access;
    }
    BrokerTopic known = last;
    return known == null || !name.equals(lastName) || known.isOutdated() ? null : known;
  }

  /** Returns the broker as this client may use it. */
  public BrokerAccess checked(Access access) {
    return RemoteCaller.broker(services, access, client);
  }

  private BrokerTopic use(String name, BrokerTopic topic) {
    lastName = name;
    add(topic);
    last = topic;
    return topic;
  }

  private void add(BrokerTopic topic) {
    int place = topic.id() & (MAX_TOPICS - 1);
    if (batched && coming == null && places.length == MAX_TOPICS) {
      PublisherCount before = places[place];
      if (before != null && before != topic.publishers()) {
        // One read may go through hundreds of topics, of which only the last in each slot counts.
        coming = new PublisherCount[MAX_TOPICS];
      }
    }
    if (coming == null) {
      count(topic.publishers());
    } else {
      coming[place] = topic.publishers();
    }
  }

  /**
   * Lets evictions wait for {@link #countComing}, which must then follow each batch of publishes.
   */
  void countInBatches() {
    batched = true;
  }

  void countComing() {
    @Nullable PublisherCount[] all = coming;
    if (all != null) {
      coming = null;
      for (PublisherCount publisherCount : all) {
        if (publisherCount != null) {
          count(publisherCount);
        }
      }
    }
  }

  private void count(PublisherCount publisherCount) {
    if (places.length == 0 || places[place(publisherCount, places.length)] != publisherCount) {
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
    if (before != null && places.length < MAX_TOPICS) {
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

  /** Enlarges the array. Topics in different slots cannot collide in the larger one. */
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
