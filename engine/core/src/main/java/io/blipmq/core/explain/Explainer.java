package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.search.Waiters;
import io.blipmq.core.topic.BrokerTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Runs the checks, and explains topics, groups and messages. Any thread; every method except {@link
 * #add} and {@link #remove} may take milliseconds, and {@link #message} waits for the log.
 */
public final class Explainer {
  private static final int MAX_GROUPS = 100;

  private final EngineView engine;
  private final MessageFinder finder;
  private final Waiters waiters;
  private final List<Check> checks;
  private volatile UnaryOperator<Report> revision = UnaryOperator.identity();
  private volatile Function<String, List<Finding>> segments =
      file -> {
        throw new BlipException.InvalidRequest("this broker has no journal segments");
      };

  /** Creates an explainer. The view's collections must reflect later changes of the engine. */
  public Explainer(EngineView engine) {
    this.engine = engine;
    this.finder = new MessageFinder(engine.services());
    this.waiters = new Waiters(engine.services());
    checks =
        new CopyOnWriteArrayList<>(
            List.of(
                new LogCheck(engine),
                new MemoryCheck(engine),
                new GroupCheck(engine),
                new PublisherCheck(engine),
                new MissedMessageCheck(engine),
                new DeadLetterCheck(engine),
                new AbsentSessionCheck(engine)));
  }

  /** Returns the view of the engine that the checks use. */
  public EngineView engine() {
    return engine;
  }

  /** Returns the broker's one finder, whose cache all searches share. */
  public MessageFinder finder() {
    return finder;
  }

  /** Returns the callers that wait for a job or a key. */
  public Waiters waiters() {
    return waiters;
  }

  /** Adds a check of something that the engine does not know, such as connections. */
  public void add(Check check) {
    checks.add(check);
  }

  public void remove(Check check) {
    checks.remove(check);
  }

  /** Sets a function that revises the reports on groups with facts that the engine lacks. */
  public void revise(UnaryOperator<Report> revision) {
    this.revision = revision;
  }

  /** Runs all checks. */
  public Report broker() {
    return revision.apply(Report.of(checks));
  }

  /**
   * Reports on a topic and its subscriptions.
   *
   * @throws BlipException.TopicNotFound if there is no such topic
   */
  public Report topic(String topic) {
    BrokerTopic found = engine.topic().apply(topic);
    List<Finding> findings = new ArrayList<>();
    for (Check check : checks) {
      if (!(check instanceof GroupCheck)) {
        check.run(found, findings::add);
      }
    }
    for (Subscription subscription : readers(topic)) {
      findings.add(new GroupExplainer(engine, subscription).summary());
    }
    return revision.apply(Report.of("topic", findings));
  }

  /**
   * Explains why a group makes progress or does not.
   *
   * @param topic a topic that it reads, or its pattern
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  public Report group(String topic, String group) {
    return revision.apply(
        Report.of("group", new GroupExplainer(engine, find(topic, group)).explain()));
  }

  /**
   * Explains what happened to a message.
   *
   * @param group empty for every group that reads its topic
   * @param showsKeys whether the caller may see the keys of the topic's messages
   * @throws BlipException.TopicNotFound if there is no such topic
   * @throws BlipException.InvalidRequest if it has no such partition
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  public Report message(
      String name, int partition, long offset, Optional<String> group, boolean showsKeys) {
    Optional<Subscription> named = group.map(one -> find(name, one));
    BrokerTopic topic = engine.topic().apply(name);
    var message =
        new MessageExplainer(
            engine, finder, name, MessageExplainer.partition(topic, partition), offset, showsKeys);
    return revision.apply(
        Report.of("message", message.explain(named.map(List::of).orElseGet(() -> readers(name)))));
  }

  /** Sets the function that explains segments; the engine does not know the log's files. */
  public void segments(Function<String, List<Finding>> explainer) {
    segments = explainer;
  }

  /**
   * Explains why a segment of the log is still on the disk.
   *
   * @throws BlipException.InvalidRequest if there is none of that name
   */
  public Report segment(String file) {
    return Report.of("segment", segments.apply(file));
  }

  /** Returns the offline MQTT sessions that hold journal segments, those that hold most first. */
  public List<AbsentSession> absentSessions() {
    return new AbsentSessionCheck(engine).sessions();
  }

  /** Counts the attempts of each group. MQTT sessions are left out. */
  public List<GroupAttempts> attempts() {
    return engine.subscriptions().stream()
        .filter(one -> one.named() && !one.pattern().isEmpty())
        .filter(one -> !DeadLetters.isResending(one.pattern(), one.name()))
        .map(GroupAttempts::of)
        .toList();
  }

  /** Explains what uses the memory. */
  public Report memory() {
    return Report.of("memory", new MemoryExplainer(engine).explain());
  }

  /** Returns a topic's subscriptions, the named ones first. */
  private List<Subscription> readers(String topic) {
    return engine.readers().apply(topic).stream()
        .sorted(
            Comparator.comparing((Subscription one) -> !one.named())
                .thenComparing(Subscription::name))
        .limit(MAX_GROUPS)
        .toList();
  }

  private Subscription find(String topic, String group) {
    return engine.subscriptions().stream()
        .filter(one -> one.name().equals(group) && one.pattern().equals(topic))
        .findFirst()
        .or(() ->
            engine.readers().apply(topic).stream()
                .filter(one -> one.name().equals(group))
                .findFirst())
        .orElseThrow(() ->
            new BlipException.SubscriptionNotFound(
                "there is no subscription " + group + " of " + topic + "; see the list of topics"));
  }
}
