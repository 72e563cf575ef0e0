package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.api.Topics;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import io.blipmq.wire.Tags;
import java.util.ArrayList;
import java.util.List;

/** Administration over the session: one request, one answer. Any thread but the event loop. */
final class RemoteTopics implements Topics {
  private final ClientSession clientSession;

  RemoteTopics(ClientSession clientSession) {
    this.clientSession = clientSession;
  }

  @Override
  public void create(String name, TopicOptions options) {
    clientSession.ask(new ClientFrame.TopicCreate(TopicName.check(name), options));
  }

  @Override
  public void alter(String name, TopicOptions options) {
    clientSession.ask(new ClientFrame.TopicAlter(TopicName.check(name), options));
  }

  @Override
  public void delete(String name) {
    clientSession.ask(new ClientFrame.TopicDelete(TopicName.check(name)));
  }

  @Override
  public List<TopicStats> list() {
    return stats(new ClientFrame.Stats(ClientFrame.Stats.What.TOPICS, ""));
  }

  @Override
  public TopicStats describe(String name) {
    List<TopicStats> one =
        stats(new ClientFrame.Stats(ClientFrame.Stats.What.TOPIC, TopicName.check(name)));
    if (one.isEmpty()) {
      throw new BlipException.TopicNotFound("there is no topic " + name);
    }
    return one.getFirst();
  }

  private List<TopicStats> stats(ClientFrame.Stats question) {
    List<TopicStats> topics = new ArrayList<>();
    for (ServerFrame frame : clientSession.ask(question)) {
      if (frame instanceof StatsReply reply) {
        topics.addAll(reply.topics());
      }
    }
    return topics;
  }

  @Override
  public void deleteGroup(String topicOrPattern, String group) {
    clientSession.ask(
        new ClientFrame.SubscriptionDelete(TopicName.checkPattern(topicOrPattern), group));
  }

  @Override
  public long resendDeadLetters(String topic, String group) {
    return count(new ClientFrame.Resend(topic, group));
  }

  @Override
  public long cancelDelayed(String topic, String key) {
    return count(new ClientFrame.DelayedCancel(topic, key));
  }

  @Override
  public GroupSettings groupSettings(String topicOrPattern, String group) {
    Tags which = Tags.NONE.with("pattern", topicOrPattern).with("group", group);
    return GroupSettings.of(clientSession.call("group.settings", which).getFirst().texts());
  }

  @Override
  public void alterGroup(String topicOrPattern, String group, GroupSettings changes) {
    clientSession.call(
        "group.alter",
        Tags.of(changes.toMap()).with("pattern", topicOrPattern).with("group", group));
  }

  private long count(ClientFrame request) {
    for (ServerFrame frame : clientSession.ask(request)) {
      if (frame instanceof ServerFrame.Ok ok) {
        return ok.value();
      }
    }
    return 0;
  }
}
