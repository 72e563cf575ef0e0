package io.blipmq.journal.tool;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.tool.FoundRecord.Content;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Describes a record for people and for programs: its type, a summary, its fields and its messages.
 * This is the only place where the tools tell all types of records apart.
 */
public final class RecordDescription {
  /** The types of records; {@code wal dump} has them in lower case. */
  public enum Type {
    PUBLISH,
    DELAY,
    DELAYED_POSITIONS,
    RELEASE,
    SETTLE,
    TOPIC_CREATED,
    TOPIC_ALTERED,
    TOPIC_DELETED,
    SUBSCRIPTION_OPENED,
    SUBSCRIPTION_CLOSED,
    CHECKPOINT_BEGIN,
    CHECKPOINT_END,
    PARTITION_STATE,
    PRODUCER_STATE,
    FILTER_ADDED,
    FILTER_REMOVED,
    TABLE_PUT,
    TABLE_REMOVED,
    HISTORY,
    TOPIC_PURGED,
    SUBSCRIPTION_PAUSED,
    DELAY_CANCELLED,
    APPLIED,
    DEDUP_IDS,
    SUBSCRIPTION_ALTERED,
    STAMPED,
    MESSAGE_FILTER_CHANGED,
    ATTEMPT_ROWS,
    GAP,
    SYNCED,
    SEGMENTS;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Names names;
  private final Type type;
  private final Map<String, Object> fields = new LinkedHashMap<>();
  private String format = "";
  private Object[] arguments = {};
  private List<Message> messages = List.of();

  /** Describes a record with the names that its log has for topics and subscriptions. */
  public RecordDescription(Content content, Names names) {
    this.names = names;
    this.type =
        switch (content) {
          case Content.Stored(LogRecord record) -> describe(record);
          case Content.Gap() -> as(Type.GAP, "a damaged part that was set aside");
          case Content.Synced(long id) ->
              with("through", id).as(Type.SYNCED, "synced through record %d", id);
          case Content.Segments(int count) ->
              with("count", count)
                  .as(Type.SEGMENTS, "%s before the checkpoint", Plural.of(count, "segment"));
        };
  }

  private Type describe(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish r when r.topic() == LogRecord.Publish.ERRORS -> {
        String who = subscription(r.partition());
        with("offset", r.firstOffset());
        yield holding(r.messages()).as(Type.PUBLISH, "the error of an attempt in %s", who);
      }
      case LogRecord.Publish r -> {
        long last = r.firstOffset() + r.messages().size() - 1;
        String offsets =
            last <= r.firstOffset()
                ? "offset " + r.firstOffset()
                : "offsets " + r.firstOffset() + " to " + last;
        String place = place(r.topic(), r.partition());
        with("offset", r.firstOffset()).producer(r.producer(), r.sequence());
        yield holding(r.messages()).as(Type.PUBLISH, "%s of %s", offsets, place);
      }
      case LogRecord.Delay r -> {
        String topic = topic(r.topic());
        if (r.partition() != LogRecord.Delay.BY_KEY) {
          with("partition", r.partition());
        }
        with("delayed", r.delayed()).with("due", Instant.ofEpochMilli(r.dueMillis()).toString());
        producer(r.producer(), r.sequence());
        yield holding(List.of(r.message())).as(Type.DELAY, "a delayed message for %s", topic);
      }
      case LogRecord.Release r -> {
        String place = place(r.topic(), r.partition());
        with("offset", r.offset()).with("delayed", r.delayed());
        yield holding(List.of(r.message())).as(Type.RELEASE, "offset %d of %s", r.offset(), place);
      }
      case LogRecord.DelayedPositions r ->
          with("positions", r.positions().size())
              .as(
                  Type.DELAYED_POSITIONS,
                  "the positions of %s",
                  Plural.of(r.positions().size(), "delayed message"));
      case LogRecord.DelayCancelled r ->
          with("delayed", r.delayed())
              .as(Type.DELAY_CANCELLED, "the cancellation of delayed message %d", r.delayed());
      case LogRecord.Settle r -> {
        String who = subscription(r.subscription());
        String place = place(r.topic(), r.partition());
        with("whole", r.whole()).with("floor", r.floor()).with("ranges", r.ranges());
        if (r.outcomes() != null) {
          with("outcomes", r.outcomes().toString());
        }
        if (r.notBeforeMillis() != 0) {
          with("not_before_ms", r.notBeforeMillis());
        }
        String also = r.whole() ? "" : " also";
        String ranges =
            r.ranges().isEmpty() ? "" : " and " + Plural.of(r.ranges().size() / 2, "later range");
        yield as(
            Type.SETTLE,
            "%s has%s settled everything below offset %d%s of %s",
            who,
            also,
            r.floor(),
            ranges,
            place);
      }
      case LogRecord.TopicCreated r -> {
        topic(r.topic());
        with("name", r.name()).options(r.options(), r.settings());
        yield as(Type.TOPIC_CREATED, "the creation of topic %s", r.name());
      }
      case LogRecord.TopicAltered r -> {
        String topic = topic(r.topic());
        options(r.options(), r.settings());
        yield as(Type.TOPIC_ALTERED, "new options for %s", topic);
      }
      case LogRecord.TopicDeleted r ->
          as(Type.TOPIC_DELETED, "the deletion of %s", topic(r.topic()));
      case LogRecord.TopicPurged r -> {
        String topic = topic(r.topic());
        with("before", r.before());
        yield as(Type.TOPIC_PURGED, "the purge of %s, before offsets %s", topic, r.before());
      }
      case LogRecord.SubscriptionOpened r -> {
        subscription(r.subscription());
        with("pattern", r.pattern()).with("name", r.name()).with("filter", r.filter());
        yield as(
            Type.SUBSCRIPTION_OPENED, "the opening of subscription %s (%s)", r.name(), r.pattern());
      }
      case LogRecord.SubscriptionAltered r -> {
        String who = subscription(r.subscription());
        with("settings", r.settings().toString());
        yield as(Type.SUBSCRIPTION_ALTERED, "the settings of %s", who);
      }
      case LogRecord.MessageFilterChanged r -> {
        String who = subscription(r.subscription());
        with("filter", r.filter());
        yield as(Type.MESSAGE_FILTER_CHANGED, "the message filter of %s", who);
      }
      case LogRecord.SubscriptionPaused r -> {
        String who = subscription(r.subscription());
        with("paused", r.paused());
        yield as(
            Type.SUBSCRIPTION_PAUSED, "the %s of %s", r.paused() ? "pausing" : "resuming", who);
      }
      case LogRecord.SubscriptionClosed r ->
          as(Type.SUBSCRIPTION_CLOSED, "the deletion of %s", subscription(r.subscription()));
      case LogRecord.FilterAdded r ->
          as(Type.FILTER_ADDED, "%s", filter(r.subscription(), r.filter()));
      case LogRecord.FilterRemoved r ->
          as(Type.FILTER_REMOVED, "the removal of %s", filter(r.subscription(), r.filter()));
      case LogRecord.TablePut r -> as(Type.TABLE_PUT, "%s", entry(r.table(), r.key()));
      case LogRecord.TableRemoved r ->
          as(Type.TABLE_REMOVED, "the removal of %s", entry(r.table(), r.key()));
      case LogRecord.CheckpointBegin r -> {
        with("number", r.number()).with("last_topic", r.lastTopic());
        with("last_subscription", r.lastSubscription()).with("last_delayed", r.lastDelayed());
        yield as(Type.CHECKPOINT_BEGIN, "the beginning of checkpoint %d", r.number());
      }
      case LogRecord.CheckpointEnd r ->
          with("number", r.number())
              .as(Type.CHECKPOINT_END, "the end of checkpoint %d", r.number());
      case LogRecord.Applied r -> {
        with("term", r.term()).with("index", r.index()).with("count", r.count());
        String text = "cluster log entry %d, term %d: the next %s";
        yield as(Type.APPLIED, text, r.index(), r.term(), Plural.of(r.count(), "record"));
      }
      case LogRecord.PartitionState r -> {
        String place = place(r.topic(), r.partition());
        with("next_offset", r.nextOffset()).with("first_kept", r.firstKept());
        with("memory_bytes", r.bytes()).with("landmarks", r.landmarks());
        yield as(Type.PARTITION_STATE, "the state of %s, in a checkpoint", place);
      }
      case LogRecord.AttemptRows r -> {
        String who = subscription(r.subscription());
        String place = place(r.topic(), r.partition());
        with("reset", r.reset()).with("next_error", r.nextError()).with("rows", r.rows());
        yield as(Type.ATTEMPT_ROWS, "the attempts of %s in %s", who, place);
      }
      case LogRecord.History r -> {
        String place = place(r.topic(), r.partition());
        with("first", r.first()).with("read", r.read());
        yield as(Type.HISTORY, "the history of %s, from offset %d", place, r.first());
      }
      case LogRecord.Stamped r -> {
        String place = place(r.topic(), r.partition());
        with("from_offset", r.fromOffset()).with("last_stamp_ms", r.lastMillis());
        yield as(
            Type.STAMPED, "the broker timestamps of %s, from offset %d", place, r.fromOffset());
      }
      case LogRecord.DedupIds r ->
          with("count", r.count())
              .as(Type.DEDUP_IDS, "%s", Plural.of(r.count(), "deduplication id"));
      case LogRecord.ProducerState r -> {
        with("producer", r.producer()).with("all_below", r.allBelow()).with("stored", r.stored());
        yield as(Type.PRODUCER_STATE, "the state of producer %d, in a checkpoint", r.producer());
      }
    };
  }

  /** Sets the summary, which is formatted lazily, and returns the type. */
  private Type as(Type recordType, String summary, Object... values) {
    format = summary;
    arguments = values;
    return recordType;
  }

  private RecordDescription with(String name, Object value) {
    fields.put(name, value);
    return this;
  }

  private RecordDescription holding(List<Message> held) {
    messages = held;
    return with("count", held.size());
  }

  private void producer(long producer, long sequence) {
    if (producer != 0) {
      with("producer", producer).with("sequence", sequence);
    }
  }

  private void options(TopicOptions options, TopicSettings settings) {
    with("partitions", options.partitions()).with("options", options);
    fields.putAll(settings.toMap());
  }

  // This method and those below add an object's fields, and return its name for the summary.

  private String topic(int number) {
    with("topic", names.topic(number)).with("topic_number", number);
    return "topic " + names.topic(number);
  }

  private String place(int topic, int partition) {
    String name = topic(topic);
    with("partition", partition);
    return name + ", partition " + partition;
  }

  private String subscription(int number) {
    with("subscription", names.subscription(number)).with("subscription_number", number);
    return "subscription " + names.subscription(number);
  }

  private String filter(int subscription, String filter) {
    String who = subscription(subscription);
    with("filter", filter);
    return "filter " + filter + " of " + who;
  }

  private String entry(String table, String key) {
    with("table", table).with("key", key);
    return "entry " + key + " of table " + table;
  }

  /** Returns its type. */
  public Type type() {
    return type;
  }

  /** Returns a short summary. */
  public String summary() {
    return String.format(Locale.ROOT, format, arguments);
  }

  /** Returns its fields in order: texts, numbers, booleans, lists of numbers and topic options. */
  public Map<String, Object> fields() {
    return fields;
  }

  /** Returns the name of the topic that it is about, if any. */
  public Optional<String> topic() {
    return Optional.ofNullable((String) fields.get("topic"));
  }

  /** Returns the names of its messages, if a pattern topic stores them. */
  public List<String> messageNames() {
    return messages.stream()
        .flatMap(one -> Stream.ofNullable(one.nameOrNull()))
        .distinct()
        .toList();
  }

  /** Returns the published messages that it holds. */
  public List<Message> messages() {
    return messages;
  }
}
