package io.blipmq.core;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.api.Topics;
import io.blipmq.core.port.LogThread;
import java.util.List;

/** {@link Administration} for threads that may wait until the log has what they changed. */
record BlockingAdministration(Broker broker) implements Topics {
  @Override
  public void create(String name, TopicOptions options) {
    LogThread.checkMayWait();
    broker.admin().create(name, options);
    awaitRecorded(name);
  }

  @Override
  public void alter(String name, TopicOptions options) {
    LogThread.checkMayWait();
    broker.admin().alter(name, options);
    awaitRecorded(name);
  }

  @Override
  public void delete(String name) {
    LogThread.checkMayWait();
    broker.admin().delete(name);
    awaitRecorded(name);
  }

  private void awaitRecorded(String topic) {
    RecordedFuture done = new RecordedFuture();
    broker.afterRecorded(topic, done);
    done.await();
  }

  @Override
  public void deleteGroup(String topicOrPattern, String group) {
    LogThread.checkMayWait();
    broker.admin().deleteGroup(topicOrPattern, group);
    awaitRecorded(topicOrPattern, group);
  }

  @Override
  public GroupSettings groupSettings(String topicOrPattern, String group) {
    return broker.admin().groupSettings(topicOrPattern, group);
  }

  @Override
  public void alterGroup(String topicOrPattern, String group, GroupSettings changes) {
    LogThread.checkMayWait();
    broker.admin().alterGroup(topicOrPattern, group, changes);
    awaitRecorded(topicOrPattern, group);
  }

  private void awaitRecorded(String topicOrPattern, String group) {
    RecordedFuture done = new RecordedFuture();
    broker.afterRecorded(topicOrPattern, group, done);
    done.await();
  }

  @Override
  public List<TopicStats> list() {
    return broker.topics("", "", Integer.MAX_VALUE);
  }

  @Override
  public TopicStats describe(String name) {
    return broker.admin().describe(name);
  }

  @Override
  public long resendDeadLetters(String topic, String group) {
    LogThread.checkMayWait();
    return broker.admin().resendDeadLetters(topic, group);
  }

  @Override
  public long cancelDelayed(String topic, String key) {
    LogThread.checkMayWait();
    return broker.admin().cancelDelayed(topic, key);
  }
}
