package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.KeptResults;
import io.blipmq.api.TopicName;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PatternScan;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Says which topics may be declared beside the pattern topics. Use it under the registry lock. */
public record PatternRules(Registry registry) {
  /** The table with an entry for each Redis list. */
  public static final String REDIS_LISTS = "redis/lists";

  /** The group that makes a topic a Redis list. */
  public static final String REDIS_GROUP = "redis";

  /** Throws unless a topic that does not exist, or is automatic, may be declared. */
  public void checkDeclaration(String name) {
    TopicName.checkPattern(name);
    if (!TopicName.isPattern(name)) {
      refuseInside(name);
      return;
    }
    if (name.startsWith(KeptResults.PREFIX)) {
      throw new BlipException.InvalidRequest(
          "the topics under %s keep the results of jobs, and cannot be a pattern; use another prefix"
              .formatted(KeptResults.PREFIX));
    }
    List<BrokerTopic> others = registry.topics().patterns().overlapping(name);
    if (!others.isEmpty()) {
      throw new BlipException.Conflict(
          "pattern %s overlaps topic %s, and only one topic can store a name; narrow the pattern, or delete that topic"
              .formatted(name, others.getFirst().name()));
    }
    refuseKeys(name);
    ClusterLevel.require(registry, "a pattern topic");
  }

  /** A Redis list or stream needs a topic of its own, and could not be created again. */
  private void refuseKeys(String pattern) {
    var lists =
        PatternScan.matching(registry.tables().table(REDIS_LISTS).entries(), pattern, "")
            .map(Map.Entry::getKey)
            .filter(key -> registry.subscriptions().named(key, REDIS_GROUP).isPresent());
    var streams =
        registry.topics().readBy(pattern).stream()
            .filter(StreamRetention::isUnlimited)
            .map(BrokerTopic::name);
    String key = Stream.concat(lists, streams).findFirst().orElse(null);
    if (key != null) {
      throw new BlipException.Conflict(
          "pattern %s matches the Redis key %s, which needs a topic of its own; narrow the pattern, or delete that topic"
              .formatted(pattern, key));
    }
  }

  /** Throws if a pattern topic matches a name, which so cannot get options of its own. */
  void refuseInside(String name) {
    BrokerTopic pattern = registry.topics().patterns().matching(name);
    if (pattern != null) {
      throw new BlipException.Conflict(
          "%s is a name in the pattern topic %s, and cannot have options of its own; alter that topic, or use another name"
              .formatted(name, pattern.name()));
    }
  }
}
