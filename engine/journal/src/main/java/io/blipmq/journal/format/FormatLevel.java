package io.blipmq.journal.format;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import java.util.List;
import java.util.stream.Stream;

/**
 * Says which releases can read a record, so that a cluster's leader writes only records that every
 * member can read. Stateless.
 *
 * <p>A release that adds a record type or a version of a record's body raises {@link #NEWEST}, and
 * adds the record to {@link #of} and {@link #lower}. The encoder must choose the oldest version
 * that holds a record's fields, and checkpoints must repeat the state that lowering leaves out.
 * Table rows and headers need a new level only if they promise something that every leader must
 * keep, and optional {@link RecordTail} values need {@link #SETTINGS}.
 */
public final class FormatLevel {
  /** The level of the first release with clusters. */
  public static final int OLDEST = 1;

  /** Adds arrival numbers, topic origins and settings, group settings, and timestamps. */
  public static final int SETTINGS = 2;

  /** Adds changes of a group's message filter. */
  public static final int FILTERS = 3;

  /** Adds outcomes of messages, waiting messages as positions, and compacted segments. */
  public static final int OUTCOMES = 4;

  /** Adds the arrival numbers of all messages and partitions, by which subscribers resume. */
  public static final int BOOKMARKS = 5;

  /** Adds topics and groups with reused numbers. Their records cannot be lowered. */
  public static final int LAPS = 6;

  /** Adds the time at which the broker received each message. */
  public static final int RECEIPTS = 7;

  /** The level that this release reads. */
  public static final int NEWEST = RECEIPTS;

  /** Changes nothing, and keeps the place of an omitted record in the order of confirmations. */
  private static final LogRecord NO_OP = new LogRecord.DedupIds(List.of());

  private FormatLevel() {}

  /** Returns the lowest level that can read a record. */
  public static int of(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish publish when hasBrokerTimes(publish) -> RECEIPTS;
      case LogRecord.Delay delay when delay.message().hasBrokerTimes() -> RECEIPTS;
      case LogRecord.Release release when release.message().hasBrokerTimes() -> RECEIPTS;
      case LogRecord.TablePut put when put.value().hasBrokerTimes() -> RECEIPTS;
      case LogRecord.PartitionState state when state.leadMillis() != 0 -> RECEIPTS;
      case LogRecord.Publish publish -> publish.arrival() == 0 ? OLDEST : SETTINGS;
      case LogRecord.TopicCreated created when created.lap() > 0 -> LAPS;
      case LogRecord.SubscriptionOpened opened when opened.lap() > 0 -> LAPS;
      case LogRecord.TablePut put when put.table().equals(LogRecord.TablePut.SERIALS) -> LAPS;
      case LogRecord.TopicCreated created ->
          created.origin() == LogRecord.TopicOrigin.UNKNOWN
                  && created.firstOffset() == 0
                  && created.dedupMillis() == 0
                  && created.settings().isEmpty()
              ? OLDEST
              : SETTINGS;
      case LogRecord.TopicAltered altered -> altered.settings().isEmpty() ? OLDEST : SETTINGS;
      case LogRecord.TopicDeleted deleted -> deleted.nextOffset() == 0 ? OLDEST : SETTINGS;
      case LogRecord.SubscriptionAltered altered -> hasLimits(altered) ? OUTCOMES : SETTINGS;
      case LogRecord.Stamped ignored -> SETTINGS;
      case LogRecord.MessageFilterChanged ignored -> FILTERS;
      case LogRecord.AttemptRows ignored -> OUTCOMES;
      case LogRecord.Settle settle -> settle.outcomes() == null ? OLDEST : OUTCOMES;
      case LogRecord.Delay delay -> delay.offset() == 0 ? OLDEST : OUTCOMES;
      case LogRecord.DelayedPositions ignored -> OUTCOMES;
      case LogRecord.Release release -> release.arrival() == 0 ? OLDEST : BOOKMARKS;
      case LogRecord.TablePut put when put.table().equals(LogRecord.TablePut.EPOCHS) -> BOOKMARKS;
      case LogRecord.PartitionState state when !state.arrivals().isEmpty() -> BOOKMARKS;
      case LogRecord.PartitionState state -> state.hasTimes() ? OUTCOMES : OLDEST;
      default -> OLDEST;
    };
  }

  /** Returns a record without the parts that a level cannot read; it may then do nothing. */
  public static LogRecord lower(LogRecord record, int level) {
    if (of(record) <= level) {
      return record;
    }
    LogRecord plain = withoutBrokerTimes(record);
    return of(plain) <= level ? plain : withoutNewerParts(plain, level);
  }

  private static LogRecord withoutBrokerTimes(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish publish ->
          new LogRecord.Publish(
              publish.topic(),
              publish.partition(),
              publish.firstOffset(),
              publish.producer(),
              publish.sequence(),
              publish.messages().stream().map(FormatLevel::withoutBrokerTimes).toList(),
              publish.dedupMillis(),
              publish.arrival());
      case LogRecord.Delay delay ->
          new LogRecord.Delay(
              delay.topic(),
              delay.partition(),
              delay.delayed(),
              delay.dueMillis(),
              delay.producer(),
              delay.sequence(),
              withoutBrokerTimes(delay.message()),
              delay.offset());
      case LogRecord.Release release ->
          new LogRecord.Release(
              release.topic(),
              release.partition(),
              release.offset(),
              release.delayed(),
              withoutBrokerTimes(release.message()),
              release.arrival());
      case LogRecord.TablePut put ->
          new LogRecord.TablePut(put.table(), put.key(), withoutBrokerTimes(put.value()));
      case LogRecord.PartitionState state ->
          new LogRecord.PartitionState(
              state.topic(),
              state.partition(),
              state.nextOffset(),
              state.firstKept(),
              state.bytes(),
              state.landmarks(),
              state.earliestMillis(),
              state.creationTimes(),
              state.arrivals(),
              0);
      default -> record;
    };
  }

  private static Message withoutBrokerTimes(Message message) {
    return message.hasBrokerTimes() ? message.toBuilder().brokerTimes(0, 0).build() : message;
  }

  static boolean hasBrokerTimes(LogRecord.Publish publish) {
    List<Message> messages = publish.messages();
    for (int i = 0; i < messages.size(); i++) {
      if (messages.get(i).hasBrokerTimes()) {
        return true;
      }
    }
    return false;
  }

  private static LogRecord withoutNewerParts(LogRecord record, int level) {
    return switch (record) {
      case LogRecord.Publish publish ->
          new LogRecord.Publish(
              publish.topic(),
              publish.partition(),
              publish.firstOffset(),
              publish.producer(),
              publish.sequence(),
              publish.messages(),
              publish.dedupMillis(),
              0);
      case LogRecord.TopicCreated created ->
          new LogRecord.TopicCreated(created.topic(), created.name(), created.options());
      case LogRecord.TopicAltered altered ->
          new LogRecord.TopicAltered(altered.topic(), altered.options());
      case LogRecord.TopicDeleted deleted -> new LogRecord.TopicDeleted(deleted.topic());
      case LogRecord.Settle settle -> settle.with(null);
      case LogRecord.Delay delay -> delay.at(0);
      case LogRecord.Release release ->
          new LogRecord.Release(
              release.topic(),
              release.partition(),
              release.offset(),
              release.delayed(),
              release.message());
      case LogRecord.PartitionState state ->
          new LogRecord.PartitionState(
              state.topic(),
              state.partition(),
              state.nextOffset(),
              state.firstKept(),
              state.bytes(),
              state.landmarks(),
              level < OUTCOMES ? 0 : state.earliestMillis(),
              level < OUTCOMES ? List.of() : state.creationTimes(),
              List.of(),
              0);
      default -> NO_OP;
    };
  }

  /** Returns whether a group has limits, which an older release would silently exceed. */
  static boolean hasLimits(LogRecord.SubscriptionAltered altered) {
    return Stream.of("rate_limit", "max_running")
        .anyMatch(name -> !altered.settings().getOrDefault(name, "0").equals("0"));
  }
}
