package io.blipmq.api;

import java.util.List;
import java.util.stream.Collectors;

/** The broker's findings, as returned by {@link Admin#explain()}. Immutable. */
public final class Explanation {
  private final List<Finding> findings;
  private final int omitted;
  private final List<String> checked;

  private Explanation(List<Finding> findings, int omitted, List<String> checked) {
    this.findings = List.copyOf(findings);
    this.omitted = omitted;
    this.checked = List.copyOf(checked);
  }

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static Explanation of(List<Finding> findings, int omitted, List<String> checked) {
    return new Explanation(findings, omitted, checked);
  }

  /** Returns the findings; empty if there is nothing to report. */
  public List<Finding> findings() {
    return findings;
  }

  /** Returns how many less severe findings were left out. */
  public int omitted() {
    return omitted;
  }

  /** Returns the names of the checks that ran. */
  public List<String> checked() {
    return checked;
  }

  @Override
  public String toString() {
    return findings.stream().map(Finding::toString).collect(Collectors.joining("\n"));
  }

  /**
   * One finding about the broker. Programs should rely only on its code and severity; the texts are
   * meant for people. Immutable.
   */
  public static final class Finding {
    private final String code;
    private final String severity;
    private final String title;
    private final String why;
    private final String remedy;
    private final String topic;
    private final String group;

    // style: one parameter for each field
    private Finding(
        String code,
        String severity,
        String title,
        String why,
        String remedy,
        String topic,
        String group) {
      this.code = code;
      this.severity = severity;
      this.title = title;
      this.why = why;
      this.remedy = remedy;
      this.topic = topic;
      this.group = group;
    }

    /** Creates an instance. Intended for implementations of {@link Admin}. */
    public static Finding of(
        String code, String severity, String title, String why, String remedy) {
      return new Finding(code, severity, title, why, remedy, "", "");
    }

    /** Returns a copy that refers to the given topic or pattern and group. Either may be empty. */
    public Finding about(String topic, String group) {
      return new Finding(code, severity, title, why, remedy, topic, group);
    }

    /** Returns the code for this kind of finding. Codes do not change between releases. */
    public String code() {
      return code;
    }

    /** Returns {@code error}, {@code warning} or {@code info}. */
    public String severity() {
      return severity;
    }

    /** Returns a one-sentence summary. */
    public String title() {
      return title;
    }

    /** Returns the evidence, with figures. */
    public String why() {
      return why;
    }

    /** Returns the recommended action, or an empty string if none is needed. */
    public String remedy() {
      return remedy;
    }

    /** Returns the topic or pattern concerned, or an empty string if there is none. */
    public String topic() {
      return topic;
    }

    /** Returns the group concerned, or an empty string if there is none. */
    public String group() {
      return group;
    }

    @Override
    public String toString() {
      return severity + ": " + title;
    }
  }
}
