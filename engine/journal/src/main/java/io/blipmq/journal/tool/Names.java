package io.blipmq.journal.tool;

import io.blipmq.core.port.LogRecord;

/** The names behind the numbers in records, and what a record says. */
public final class Names {
  private final LogState state;

  Names(LogState state) {
    this.state = state;
  }

  /** What a record says, in a few words. */
  public String describe(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish publish -> publish(publish);
      case LogRecord.Delay delay -> "a delayed message for topic " + topic(delay.topic());
      case LogRecord.Release release ->
          "offset %d of topic %s, partition %d"
              .formatted(release.offset(), topic(release.topic()), release.partition());
      case LogRecord.Settle settle ->
          "subscription %s has settled%s all below offset %d%s of topic %s, partition %d"
              .formatted(
                  subscription(settle.subscription()),
                  settle.whole() ? "" : ", beside what it had,",
                  settle.floor(),
                  settle.ranges().isEmpty()
                      ? ""
                      : " and " + settle.ranges().size() / 2 + " ranges beyond",
                  topic(settle.topic()),
                  settle.partition());
      case LogRecord.TopicCreated created -> "the creation of topic " + created.name();
      case LogRecord.TopicAltered altered ->
          "a change of options of topic " + topic(altered.topic());
      case LogRecord.TopicDeleted deleted -> "the deletion of topic " + topic(deleted.topic());
      case LogRecord.TopicPurged purged ->
          "the purge of topic %s, before offsets %s"
              .formatted(topic(purged.topic()), purged.before());
      case LogRecord.SubscriptionAltered altered ->
          "the settings of subscription " + subscription(altered.subscription());
      case LogRecord.SubscriptionPaused paused ->
          "the %s of subscription %s"
              .formatted(
                  paused.paused() ? "pausing" : "resuming", subscription(paused.subscription()));
      case LogRecord.DelayCancelled cancelled ->
          "the end of delayed message " + cancelled.delayed();
      case LogRecord.SubscriptionOpened opened ->
          "the opening of subscription " + opened.name() + " (" + opened.pattern() + ")";
      case LogRecord.SubscriptionClosed closed ->
          "the end of subscription " + subscription(closed.subscription());
      case LogRecord.FilterAdded added ->
          "filter %s of subscription %s"
              .formatted(added.filter(), subscription(added.subscription()));
      case LogRecord.FilterRemoved removed ->
          "the end of filter %s of subscription %s"
              .formatted(removed.filter(), subscription(removed.subscription()));
      case LogRecord.TablePut put -> "entry %s of table %s".formatted(put.key(), put.table());
      case LogRecord.TableRemoved removed ->
          "the end of entry %s of table %s".formatted(removed.key(), removed.table());
      case LogRecord.CheckpointBegin begin -> "the beginning of checkpoint " + begin.number();
      case LogRecord.CheckpointEnd end -> "the end of checkpoint " + end.number();
      case LogRecord.Applied applied ->
          "entry %d of the cluster's log, of term %d: the next %d records"
              .formatted(applied.index(), applied.term(), applied.count());
      case LogRecord.PartitionState state ->
          "the state of topic %s, partition %d, in a checkpoint"
              .formatted(topic(state.topic()), state.partition());
      case LogRecord.History history ->
          "what is kept of topic %s, partition %d: from offset %d on"
              .formatted(topic(history.topic()), history.partition(), history.first());
      case LogRecord.Stamped stamped ->
          "the stamps of topic %s, partition %d: from offset %d on"
              .formatted(topic(stamped.topic()), stamped.partition(), stamped.fromOffset());
      case LogRecord.DedupIds known -> known.ids().size() / 3 + " deduplication ids";
      case LogRecord.ProducerState state ->
          "the state of producer %d, in a checkpoint".formatted(state.producer());
    };
  }

  private String publish(LogRecord.Publish publish) {
    long last = publish.firstOffset() + publish.messages().size() - 1;
    String offsets =
        last <= publish.firstOffset()
            ? "offset " + publish.firstOffset()
            : "offsets " + publish.firstOffset() + " to " + last;
    return "%s of topic %s, partition %d"
        .formatted(offsets, topic(publish.topic()), publish.partition());
  }

  /** The topic's name, or its number behind {@code #} where no record that is left has its name. */
  public String topic(int number) {
    return state.topic(number).orElse("#" + number);
  }

  /** The subscription's name and pattern, or its number behind {@code #}. */
  public String subscription(int number) {
    return state.subscription(number).orElse("#" + number);
  }
}
