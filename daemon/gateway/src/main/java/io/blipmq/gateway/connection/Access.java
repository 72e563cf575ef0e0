package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.TopicName;
import io.blipmq.core.topic.PrivateReplies;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the permissions of one connection or request, and counts the denials. Any thread.
 *
 * @param principal the client's identity
 * @param meter counts what is {@linkplain #sent sent}, on the connection's event loop; null unless
 *     the login's rate is limited
 */
public record Access(Principal principal, GatewayStats stats, @Nullable Meter meter) {
  /** Counts a client's publishes toward its login's rate. */
  @FunctionalInterface
  public interface Meter {
    /** Throws {@link BlipException.QueueFull} if the protocol refuses publishes above the rate. */
    void count(int messages, long bytes);
  }

  public Access(Principal principal, GatewayStats stats) {
    this(principal, stats, null);
  }

  /** Throws {@link BlipException.NotPermitted} unless the client may publish to the topic. */
  public void publish(String topic) {
    if (!principal.permissions().mayPublish(topic)) {
      throw refused("publish to " + shown(topic));
    }
  }

  /** Throws unless the client may publish to some topic. */
  public void publishAnywhere() {
    if (principal.permissions().publish().isEmpty()) {
      throw refused("publish to any topic");
    }
  }

  /** Throws unless the client may publish to some topic, or read one. */
  public void publishOrSubscribeAnywhere() {
    Permissions own = principal.permissions();
    if (own.publish().isEmpty() && own.subscribe().isEmpty()) {
      throw refused("publish or subscribe to any topic");
    }
  }

  /** Throws unless the client may read every topic that the pattern can match. */
  public void subscribe(String pattern) {
    if (subscribes(pattern)) {
      return;
    }
    if (readsOwnReplies(pattern)) {
      throw refused(
          "read the replies of other logins",
          "subscribe to %s alone and without a group, or permit %s/# to read all of them"
              .formatted(pattern, pattern));
    }
    if (principal.permissions().hasOthersDeadLetters(pattern)) {
      throw refused(
          "read the dead letters of every group that " + shown(pattern) + " matches",
          "end it with one of its groups: " + principal.permissions().groups());
    }
    throw refused("read every topic that " + shown(pattern) + " matches");
  }

  /** Throws unless the client may use groups of this name. */
  public void group(String name) {
    if (!usesGroup(name)) {
      var own = principal.permissions().groups();
      throw refused(
          "use the group " + shown(name),
          own.isEmpty() ? "its permissions name no groups" : "its groups are " + own);
    }
  }

  /** Whether the client may use groups of this name. */
  public boolean usesGroup(String name) {
    return principal.permissions().mayUseGroup(name);
  }

  /** Like {@link #subscribe}, before a subscription that the engine narrows to own replies. */
  public void subscribeOwn(String pattern) {
    if (!readsOwnReplies(pattern)) {
      subscribe(pattern);
    }
  }

  boolean readsOwnReplies(String pattern) {
    return principal.permissions().readsOwnReplies(pattern);
  }

  /**
   * Returns a client's message as it is published, and counts it toward the login's rate. The
   * message {@linkplain #signed names its true sender} or none, and a request is marked for a
   * private reply. Every protocol passes every message through this method.
   *
   * @throws BlipException.NotPermitted if a JWT's holder asks for a reply to somebody else
   * @throws BlipException.QueueFull as {@link #checkRate} does
   */
  public Message sent(Message message) {
    if (meter != null) {
      meter.count(1, SentMessages.bytes(message));
    }
    if (principal.isJwt()) {
      checkReplyTopic(message);
    }
    return signed(
        principal.permissions().namesInbox()
            ? PrivateReplies.request(message, principal.name())
            : message);
  }

  /** Like {@link #sent(Message)}, for a batch. It is copied only if a message changes. */
  @SuppressWarnings("ReferenceEquality") // an unchanged message is the same instance
  public List<Message> sent(List<Message> messages) {
    List<Message> changed = null;
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      Message published = sent(message);
      if (published != message) {
        changed = changed == null ? new ArrayList<>(messages) : changed;
        changed.set(i, published);
      }
    }
    return changed == null ? messages : changed;
  }

  /** Returns a message whose header {@link Message#SENDER} is the login's name, or is absent. */
  public Message signed(Message message) {
    Message own = SentMessages.withoutSender(message);
    return principal.permissions().policy().addsSender()
        ? own.toBuilder().header(Message.SENDER, principal.name()).build()
        : own;
  }

  /** Throws {@link BlipException.QueueFull} for an HTTP request whose login is above its rate. */
  public void checkRate() {
    if (meter != null) {
      meter.count(0, 0);
    }
  }

  /**
   * Throws if a message asks for a reply to somebody else. A service replies with its own
   * permissions, which may cover every tenant.
   */
  public void checkReplyTopic(Message request) {
    String topic = request.headers().getOrNull(Requester.RESPONSE_TOPIC);
    Permissions own = principal.permissions();
    if (topic == null
        || own.mayRead(topic)
        || own.mayPublish(topic)
        || (topic.startsWith(KeptResults.PREFIX)
            && own.mayPublish(topic.substring(KeptResults.PREFIX.length())))) {
      return;
    }
    if (!readsOwnReplies(topic)) {
      throw refused("ask for a reply in " + shown(topic), "name a topic that it may read");
    }
    if (PrivateReplies.isOfAnother(request, principal.name())) {
      throw refused("pass on another login's request without permission to publish to " + topic);
    }
  }

  /**
   * Throws unless the client may use an overflow policy that blocks or fails publishers. That
   * requires the permission to manage, or to publish to those topics.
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

  /** Throws if the client has only a browser token. */
  public void refuseToken(String action) {
    if (principal.holdsToken()) {
      throw refused(action, "do that from your server");
    }
  }

  /** Throws unless the client may manage the broker. */
  public void manage() {
    if (!principal.permissions().mayManage()) {
      throw refused("manage topics and subscriptions");
    }
  }

  /** Throws unless the client may watch or manage the broker. */
  public void watch() {
    if (!principal.permissions().mayWatch()) {
      throw refused("see statistics without the permission to watch or to manage");
    }
  }

  /** Throws unless the client may subscribe, given that {@link #takes} will check each message. */
  public void subscribeFiltered(String pattern) {
    if (!subscribesFiltered(pattern)) {
      subscribe(pattern);
    }
  }

  /** Whether {@link #subscribeFiltered} would permit the pattern. */
  public boolean subscribesFiltered(String pattern) {
    return principal.permissions().maySubscribeFiltered(pattern);
  }

  /**
   * Throws if a session belongs to another principal, unless the client may manage the broker.
   *
   * @param owner the result of {@link Principal#owner} for the principal that created it
   */
  public void takeOverSession(String owner) {
    if (!owner.isEmpty()
        && !owner.equals(principal.owner())
        && !principal.permissions().mayManage()) {
      throw refused(
          "take over the session of this client identifier, which belongs to another API key",
          "to replace a key, revoke it and add one with the same name, or discard the session"
              + " with: blipmq sessions delete CLIENT");
    }
  }

  /**
   * Throws if a JWT does not cover a subscription of its session, whose messages would be dropped.
   * Unlike a key's permissions, those of a token can shrink for a moment and by accident.
   */
  public void resumeSubscription(String pattern) {
    if (principal.isJwt() && !subscribesFiltered(pattern)) {
      throw refused(
          "resume its session, which subscribes to " + shown(pattern),
          "use a token that may read that, or discard the session with a clean start");
    }
  }

  /** Whether the client may read every topic that a name or pattern matches. */
  public boolean subscribes(String pattern) {
    return principal.permissions().maySubscribe(pattern);
  }

  /** Whether messages of a topic may be read. */
  public boolean reads(String topic) {
    return principal.permissions().mayRead(topic);
  }

  /** Whether a message of a topic that may not be read whole answers this client's request. */
  public boolean ownsReply(String topic, Message message) {
    return readsOwnReplies(topic) && PrivateReplies.isFor(message, principal.name());
  }

  /** Like {@link #reads} for a message that is being delivered; counts it as dropped if denied. */
  public boolean takes(String topic) {
    boolean takes = reads(topic);
    if (!takes) {
      // An access control list filters by design, so its drops are not reported.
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
    if (principal.holdsToken()) {
      return refused(what, "a token only reads the topics that it was issued for");
    }
    if (principal.isJwt()) {
      return refused(what, "no [[auth.jwt]] table grants that to a token with these claims");
    }
    return refused(
        what,
        principal.isUser() || principal.isCertified()
            ? "give the user that permission"
            : "use an API key with that permission");
  }

  private BlipException refused(String what, String remedy) {
    stats.countNotPermitted();
    String client = (principal.holdsToken() ? "a token of " : "") + principal.name();
    return new BlipException.NotPermitted(
        client + " may not " + what + "; " + remedy + principal.claimsHint());
  }
}
