package io.blipmq.client;

import io.blipmq.api.Backup;
import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.wire.AdminCalls;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import io.blipmq.wire.Tags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Sends administration requests and waits for their responses. Any thread but the event loop. */
final class RemoteAdmin extends AdminCalls {
  private final ClientSession clientSession;

  RemoteAdmin(ClientSession clientSession) {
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
  public Backup backup(Path folder) {
    // The download makes its first request on another thread, where this check would pass.
    clientSession.checkMayWait();
    return super.backup(folder);
  }

  @Override
  protected List<Tags> call(String operation, Tags arguments) {
    return clientSession.call(operation, arguments);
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
