package io.blipmq.core.explain;

import java.util.List;

/**
 * One result of a check or an explanation.
 *
 * @param code identifies its kind for programs; does not change between versions
 * @param title the finding in one sentence
 * @param why the evidence, in sentences with figures
 * @param remedy what to do about it; empty if there is nothing to do
 * @param actions the remedies that the broker can carry out on request
 * @param topic the topic or pattern that it is about; empty for none
 * @param group the group that it is about; empty for none
 */
public record Finding(
    String code,
    Severity severity,
    String title,
    String why,
    String remedy,
    List<Action> actions,
    String topic,
    String group) {
  public Finding {
    actions = List.copyOf(actions);
  }

  /** Creates a finding that is not about a topic. */
  public Finding(String code, Severity severity, String title, String why, String remedy) {
    this(code, severity, title, why, remedy, List.of(), "", "");
  }

  /** Returns a copy that is about a topic. */
  public Finding about(String topic) {
    return about(topic, "");
  }

  /** Returns a copy that is about a group of a topic or pattern. */
  public Finding about(String topic, String group) {
    return new Finding(code, severity, title, why, remedy, actions, topic, group);
  }

  /** Returns a copy with more sentences of evidence. */
  Finding withEvidence(String more) {
    String all = why.isEmpty() ? more : why + " " + more;
    return new Finding(code, severity, title, all, remedy, actions, topic, group);
  }

  /** Returns a copy with these actions. */
  public Finding with(Action... helps) {
    return new Finding(code, severity, title, why, remedy, List.of(helps), topic, group);
  }
}
