package io.blipmq.api.internal;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Warns of requests that are legal, but probably not what their author meant. A broker or a client
 * warns once for each subject, and for at most {@value #MAX_SUBJECTS} subjects of each event. Any
 * thread.
 */
public final class MistakeLog {
  private static final int MAX_SUBJECTS = 100;
  private static final int MAX_NAME_CHARS = 200;

  @GuardedBy("this")
  private final Map<String, Set<String>> subjectsByEvent = new HashMap<>();

  /** Creates a log that has not warned yet. */
  public MistakeLog() {}

  /** Warns if a subscription's name has a wildcard that does not work as one. */
  public void checkWildcards(String name, WildcardHint hint) {
    hint.forName(name).ifPresent(advice -> warn("event=not_a_wildcard", name, "", advice));
  }

  /** Warns of a failed asynchronous publish, whose future the program may never look at. */
  public void publishFailed(String topic, String reason) {
    warn("event=publish_failed", topic, "", reason + "; later failures show only in their futures");
  }

  /**
   * Warns, unless that would be a repeat.
   *
   * @param event the start of the line
   * @param group empty if the warning is not about a group
   */
  public void warn(String event, String topic, String group, String reason) {
    String subject = "topic=" + shown(topic) + (group.isEmpty() ? "" : " group=" + shown(group));
    if (admit(event, subject)) {
      Warnings.warn(MistakeLog.class, event + " " + subject + " reason=" + Printable.value(reason));
    }
  }

  private synchronized boolean admit(String event, String subject) {
    Set<String> subjects = subjectsByEvent.computeIfAbsent(event, ignored -> new HashSet<>());
    return subjects.size() < MAX_SUBJECTS && subjects.add(subject);
  }

  private static String shown(String name) {
    return Printable.value(Printable.abridge(name, MAX_NAME_CHARS));
  }
}
