package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.Map;

/**
 * What one connection or request may do: refuses what it may not, and counts that. Any thread.
 *
 * @param principal who it acts for
 */
public record Access(Principal principal, GatewayStats stats) {
  /**
   * Refuses a publish to a topic.
   *
   * @throws BlipException.NotPermitted if it may not be published to
   */
  public void publish(String topic) {
    if (!principal.permissions().mayPublish(topic)) {
      throw refused("publish to " + shown(topic));
    }
  }

  /**
   * Refuses a subscription to a topic or pattern, unless all that it can match may be read.
   *
   * @throws BlipException.NotPermitted if something of it may not be read
   */
  public void subscribe(String pattern) {
    if (!subscribes(pattern)) {
      throw refused("read every topic that " + shown(pattern) + " matches");
    }
  }

  /**
   * Refuses a subscription whose overflow policy makes publishers wait or fail.
   *
   * @throws BlipException.NotPermitted if it may neither manage nor publish there itself
   */
  public void holdPublishersBack(String pattern) {
    if (!principal.permissions().mayHoldPublishersBack(pattern)) {
      throw refused(
          "block publishers of "
              + shown(pattern)
              + ", as the overflow policies block and fail do, without permission to publish"
              + " there or to manage");
    }
  }

  /**
   * Refuses what is for those who look after the broker.
   *
   * @throws BlipException.NotPermitted if it is not permitted
   */
  public void manage() {
    if (!principal.permissions().mayManage()) {
      throw refused("manage topics and subscriptions");
    }
  }

  /**
   * Refuses to show figures.
   *
   * @throws BlipException.NotPermitted if it may neither watch nor manage
   */
  public void watch() {
    if (!principal.permissions().mayWatch()) {
      throw refused("see statistics without the permission to watch or to manage");
    }
  }

  /**
   * Refuses a subscription whose messages will each be checked by {@link #takes}.
   *
   * @throws BlipException.NotPermitted if it is not permitted
   */
  public void subscribeFiltered(String pattern) {
    if (!subscribesFiltered(pattern)) {
      subscribe(pattern);
    }
  }

  /** Whether {@link #subscribeFiltered} permits it. */
  public boolean subscribesFiltered(String pattern) {
    return principal.permissions().maySubscribeFiltered(pattern);
  }

  /**
   * Refuses to take over what belongs to somebody else, unless it looks after the broker.
   *
   * @param owner as {@link Principal#owner} has it
   * @throws BlipException.NotPermitted if it is not permitted
   */
  public void takeOver(String owner, String what) {
    if (!owner.isEmpty()
        && !owner.equals(principal.owner())
        && !principal.permissions().mayManage()) {
      throw refused("take over " + what + ", which belongs to another API key");
    }
  }

  /** Whether all that a topic or pattern matches may be read. */
  public boolean subscribes(String pattern) {
    return principal.permissions().maySubscribe(pattern);
  }

  /** Whether messages of a topic may be read. */
  public boolean reads(String topic) {
    return principal.permissions().mayRead(topic);
  }

  /** The same for a message that is on its way, which is counted if it may not be. */
  public boolean takes(String topic) {
    boolean takes = reads(topic);
    if (!takes) {
      // An access control list filters by design; that is nothing to report.
      if (!subscribesFiltered(topic)) {
        stats.countDeliveryNotPermitted();
        stats
            .incidents()
            .report(
                Incidents.Action.DROPPED,
                Cause.NOT_PERMITTED,
                () -> Map.of("principal", principal.name()),
                "it may not read " + shown(topic));
      }
    }
    return takes;
  }

  /** Truncates a topic name that has not been validated. */
  private static String shown(String topic) {
    return topic.length() <= TopicName.MAX_BYTES
        ? topic
        : topic.substring(0, TopicName.MAX_BYTES) + "…";
  }

  private BlipException refused(String what) {
    stats.countNotPermitted();
    stats.incidents().log(DetailEvent.NOT_PERMITTED, principal.name(), what);
    String remedy =
        principal.isUser()
            ? "give the user that permission"
            : "use an API key with that permission";
    return new BlipException.NotPermitted(principal.name() + " may not " + what + "; " + remedy);
  }
}
