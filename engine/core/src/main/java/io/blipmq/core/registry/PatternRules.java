package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.KeptResults;
import io.blipmq.api.TopicName;
import io.blipmq.core.topic.BrokerTopic;
import java.util.List;

/** Says which topics may be declared beside the pattern topics. Use it under the registry lock. */
public record PatternRules(Registry registry) {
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
    ClusterLevel.require(registry, "a pattern topic");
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
